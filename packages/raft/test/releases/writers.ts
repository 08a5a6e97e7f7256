import assert from 'node:assert/strict'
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

  /** Stops writing, and checks that every member has each acknowledged line once. `before`: the lines from before these writers. */
  async finish(before: readonly string[] = []): Promise<void> {
    this.#isOver = true
    await this.#work
    const lines = (await this.#group.settled()).lines()
    const kept = new Set(lines)
    assert.equal(kept.size, lines.length, 'something was applied twice')
    assert.deepEqual(this.doubled, [])
    assert.deepEqual(
      [...before, ...this.acknowledged].filter((line) => !kept.has(line)),
      [],
    )
    assert.deepEqual(
      lines.filter((line) => !this.given.has(line) && !before.includes(line)),
      [],
    )
    for (const run of this.#group.runs) {
      assert.deepEqual(run.lines(), lines)
      assert.deepEqual(
        run.events.map(({ type }) => type).filter((type) => type === 'diverged' || type === 'superseded'),
        [],
      )
    }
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
