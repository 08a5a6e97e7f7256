import { systemClock } from '@mosaik/core/system'
import { expect, it } from 'vitest'
import { CHECKS_LATENCY, TIME_FACTOR } from '../../../../tools/test/time.ts'
import { chunkState } from '../../src/driver/state/chunked-state.ts'
import { SnapshotInstaller } from '../../src/driver/state/installer.ts'
import { BackgroundQueue } from '../../src/driver/node/background-queue.ts'
import { Shelf } from './support/shelf.ts'

const ITEMS = 200_000

/** Measures the CPU time of each step of background work, so that other load on the machine does not count. */
class MeteredTurns extends BackgroundQueue {
  readonly costs: number[] = []

  override async next(): Promise<void> {
    await super.next()
    const begun = process.threadCpuUsage()
    setImmediate(() => {
      const { user, system } = process.threadCpuUsage(begun)
      this.costs.push((user + system) / 1_000)
    })
  }

  /**
   * Returns the number of steps, and the shares of the total time that the 95th percentile and the longest step took.
   * Resets the measurements.
   */
  shares(): { readonly count: number; readonly usual: number; readonly largest: number } {
    const sorted = this.costs.splice(0).sort((a, b) => a - b)
    const all = sorted.reduce((sum, cost) => sum + cost, 0)
    return {
      count: sorted.length,
      usual: (sorted[Math.floor(0.95 * sorted.length)] as number) / all,
      largest: (sorted.at(-1) as number) / all,
    }
  }
}

/**
 * Checks that each of a hundred chunks takes about a hundredth of the time. Absolute times depend on the machine, and
 * garbage collection may prolong one step.
 */
function expectSmall({ count, usual, largest }: ReturnType<MeteredTurns['shares']>): void {
  expect(count).toBeGreaterThanOrEqual(ITEMS / 2_000)
  if (!CHECKS_LATENCY) return
  expect(usual).toBeLessThan(0.04)
  expect(largest).toBeLessThan(0.3)
}

it(
  '200 000 items are hashed, made again and installed without blocking the event loop',
  { tags: ['slow'], timeout: 60_000 * TIME_FACTOR },
  async () => {
    const shelf = new Shelf()
    for (let from = 0; from < ITEMS; from += 5_000) shelf.apply({ from, count: 5_000, text: 'x'.repeat(90) })
    const background = new MeteredTurns(systemClock)
    const { signal } = new AbortController()
    const state = await chunkState([shelf.source()], 2_000, { background, signal })
    expect(state.count).toBe(ITEMS / 2_000)
    expectSmall(background.shares())

    const other = new Shelf()
    const receiver = other.receiver()
    const installer = new SnapshotInstaller({ add: (_section, items) => receiver.add(items), commit: () => [other.source()] }, 2_000)
    for await (const chunk of state.chunks(background)) {
      await background.next()
      installer.add(chunk)
    }
    receiver.commit()
    expectSmall(background.shares())
    expect(installer.commit().root).toBe(state.root)
    expect(other.size).toBe(ITEMS)
  },
)
