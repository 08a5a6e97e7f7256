import assert from 'node:assert/strict'
import type { Lines } from './kinds.ts'
import { MixedGroup, RETAINED } from './mixed.ts'
import type { Join, Part, Place, Run, Storage } from './mixed.ts'
import type { Release } from './released.ts'

/** More entries than a log retains. */
export const MANY: number = 3 * RETAINED

export function running<P extends Part>(place: Place<P>): Run<P> {
  if (place.run === undefined) throw new Error(`${place.name} does not run`)
  return place.run
}

/** A group of mixed versions that remembers which lines its members must hold. */
export class Upgrade<P extends Part = Lines> extends MixedGroup<P> {
  /** Lines that were written and not removed, in the order of their acknowledgements. */
  readonly expected: Set<string> = new Set()

  /** Starts three voters with a snapshot and entries behind it. */
  async begin(program: Release): Promise<[Place<P>, Place<P>, Place<P>]> {
    const places: [Place<P>, Place<P>, Place<P>] = [await this.add(program), await this.add(program), await this.add(program)]
    await this.settled()
    await this.write(places[0], 'base', MANY)
    await this.pastSnapshot(0)
    return places
  }

  /** Writes the lines `prefix 00`, `prefix 01` and so on, one at a time. */
  async write(place: Place<P>, prefix: string, count: number): Promise<void> {
    for (let i = 0; i < count; i++) {
      const line = `${prefix} ${String(i).padStart(2, '0')}`
      assert.ok(await running(place).write(line), `${line} was there already`)
      this.expected.add(line)
    }
  }

  /** Waits until every member has stored a snapshot beyond `index`. */
  async pastSnapshot(index: number): Promise<void> {
    await this.until('past a snapshot', () => this.runs.every(({ store }) => (store.snapshot?.at.index ?? 0) > index))
  }

  /** Cuts `side` off until both sides take writes, each in its own lineage. Returns the function that heals the cut. */
  async fork(side: readonly [Place<P>, ...Place<P>[]]): Promise<() => void> {
    const { lineage } = (await this.settled()).group
    const heal = this.cut(side)
    const { group } = running(side[0])
    await this.until('cut off', () => group.leader === undefined)
    await group.recover()
    assert.notEqual((await this.settled(side)).group.lineage, lineage)
    await this.settled(this.places.filter((place) => !side.includes(place)))
    return heal
  }

  /** Waits until these places are in one lineage and hold the expected lines, each once and all in the same order. */
  async merged(places: readonly Place<P>[] = this.places): Promise<void> {
    const runs = places.flatMap(({ run }) => run ?? [])
    await this.settled(places)
    // A member's write waits for that member's part of a merge, so nothing of the merge can come after these.
    for (const place of places) if (place.run !== undefined) await this.write(place, `${place.name} at ${this.world.now}`, 1)
    const lines = (await this.settled(places)).lines()
    const wrong = {
      lost: [...this.expected].filter((line) => !lines.includes(line)),
      returned: lines.filter((line) => !this.expected.has(line)),
      twice: lines.filter((line, at) => lines.indexOf(line) !== at),
    }
    assert.deepEqual(wrong, { lost: [], returned: [], twice: [] })
    for (const run of runs) {
      assert.deepEqual(run.lines(), lines)
      assert.deepEqual(
        run.events.filter(({ type }) => type === 'diverged' || type === 'failed'),
        [],
      )
    }
  }
}

/** Runs `work` in a new simulated world. */
export async function play<P extends Part>(
  seed: string,
  storage: Storage,
  join: Join<P>,
  work: (group: Upgrade<P>) => Promise<void>,
): Promise<void> {
  await using group = new Upgrade(seed, storage, join)
  await group.world.run(() => work(group))
}

/**
 * Lets two sides of a fork differ in ways that only a merge of states reconciles. Each writes more than a log retains and removes a shared line.
 * Both pop the same line: a second execution of the pop would take a line that nobody has received.
 */
export async function diverge(group: Upgrade, sides: readonly Place<Lines>[]): Promise<void> {
  const popped = new Set<string | undefined>()
  for (const [i, place] of sides.entries()) {
    const run = running(place)
    popped.add(await run.pop())
    const line = run.lines().findLast((each) => each.startsWith(`base ${i + 1}`) && group.expected.has(each)) as string
    await run.remove(line)
    group.expected.delete(line)
    await group.write(place, `side ${i} at ${group.world.now}`, MANY)
  }
  for (const line of popped) assert.ok(group.expected.delete(line as string), `${line} was never written`)
}
