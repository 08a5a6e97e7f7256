import type { Draw } from '../../draw.ts'
import { WHERE_NAMES, type WhereName } from '../actors/filters.ts'

/** Scripts that send a batch of items to a few long-running consumers, and then end. */
export interface DeliveryPlan {
  /** The `bufferSize` of all producers and consumers. Undefined for the default. Small queues reach the same situations with fewer items. */
  readonly bufferSize: number | undefined
  /** The consumers of each consuming node. */
  readonly nodes: readonly (readonly ReaderPlan[])[]
  readonly scripts: readonly ScriptPlan[]
  /** What happens to the clocks while the items flow. */
  readonly jumps: readonly { readonly afterMs: number; readonly kind: JumpKind }[]
}

/** `sleep` suspends all machines. The others step wall clocks by an hour. */
export type JumpKind = 'sleep' | 'all ahead' | 'one ahead' | 'one back'

export interface ReaderPlan {
  readonly where: WhereName
  /** A `fitful` reader pauses a few times for almost a minute. A `stuck` one never reads, and is promised nothing. */
  readonly pace: 'fast' | 'slow' | 'fitful' | 'stuck'
  /** Time that a `slow` reader needs for one item, ms. */
  readonly itemMs: number
}

export interface ScriptPlan {
  readonly items: number
  /** What the script closes after its last `send`. */
  readonly closes: 'producer' | 'network'
}

export function drawDeliveryPlan(draw: Draw): DeliveryPlan {
  const bufferSize = draw.chance(0.1) ? undefined : draw.pick([4, 16, 64])
  const queue = bufferSize ?? 1_024
  const scripts = Array.from({ length: draw.int(2, 5) }, (): ScriptPlan => {
    return { items: draw.int(queue, 4 * queue), closes: draw.pick(['producer', 'network']) }
  })
  const drawReader = (): ReaderPlan => ({
    where: draw.chance(0.5) ? 'all' : draw.pick(WHERE_NAMES),
    pace: draw.pick(['fast', 'fast', 'slow', 'slow', 'slow', 'fitful', 'stuck']),
    itemMs: draw.int(5_000, 40_000) / queue,
  })
  const nodes = Array.from({ length: draw.int(1, 3) }, () => Array.from({ length: draw.pick([1, 1, 2, 3]) }, drawReader))
  // A send gives up on a stuck consumer only for the sake of one on another node that waits for items.
  if (nodes.flat().some(({ pace }) => pace === 'stuck')) nodes.push([{ where: 'all', pace: 'fast', itemMs: 0 }])
  return {
    bufferSize,
    nodes,
    scripts,
    jumps: Array.from({ length: draw.int(0, 2) }, () => ({
      afterMs: draw.int(1_000, 40_000),
      kind: draw.pick(['sleep', 'all ahead', 'one ahead', 'one back']),
    })),
  }
}
