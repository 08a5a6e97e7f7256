import type { MixedGroup, Place } from './mixed.ts'

/** Writes all the time, fastest around a replacement, wherever a program runs that may, and remembers what was acknowledged. */
export class Writers {
  readonly acknowledged: Set<string> = new Set()
  readonly given: Set<string> = new Set()
  /** Acknowledged as if they had been there before. */
  readonly doubled: string[] = []
  /** Longest time between two acknowledgements, ms. */
  gap = 0
  readonly #group: MixedGroup
  #last: number
  #isOver = false
  readonly #work: Promise<unknown>

  constructor(group: MixedGroup) {
    this.#group = group
    this.#last = group.world.now
    this.#work = Promise.all(group.places.filter(({ reads }) => !reads).map((place) => this.#write(place)))
  }

  async stop(): Promise<void> {
    this.#isOver = true
    await this.#work
  }

  async #write(place: Place): Promise<void> {
    const { world } = this.#group
    for (let i = 0; !this.#isOver; i++) {
      const line = `${place.name} ${i}`
      const { run } = place
      if (run !== undefined) {
        this.given.add(line)
        const write = run.write(line).then(
          (isNew) => this.#acknowledge(line, isNew),
          () => {}, // its fate is unknown
        )
        await Promise.race([write, run.ended.promise]) // a killed program never answers
      }
      await world.run(world.now - this.#group.replacedAt < 200 ? 20 : 60)
    }
  }

  #acknowledge(line: string, isNew: boolean): void {
    this.acknowledged.add(line)
    if (!isNew) this.doubled.push(line)
    const { now } = this.#group.world
    this.gap = Math.max(this.gap, now - this.#last)
    this.#last = now
  }
}
