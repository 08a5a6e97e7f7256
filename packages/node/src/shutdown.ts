import type { Endpoint } from '@mosaik/core'
import type { Network } from './types.ts'

/** The end of a close's timeout that handlers do not get, so that the layers can close, ms. At most half of the timeout. */
export const CLOSE_RESERVE_MS = 1_000
/** Longest time that the groups get to hand over, ms. */
const MAX_HANDOVER_MS = 600_000
/** Time in which a work loop aborts its handlers after its timeout, ms. */
const ABORT_MS = 2
/** Time in which a member that was cut off unlocks its store, so that the next node can open it, ms. */
const RELEASE_MS = 100

export type Layers = Pick<Network, 'discovery' | 'streams' | 'functions' | 'groups' | 'collections'> & { readonly inspector: Disposable }

/** Takes no new work, lets the running handlers finish, calls `onDrained`, and closes the layers from the top down. */
export async function shutDown(layers: Layers, timeoutMs: number, onDrained: () => void, onClosed?: () => Promise<void>): Promise<void> {
  const { discovery, streams, functions, groups, collections, inspector } = layers
  const { endpoint } = discovery
  const endsAt = endpoint.clock.monotonic() + timeoutMs
  const reserveMs = Math.min(timeoutMs / 2, CLOSE_RESERVE_MS)
  const left = (): number => Math.max(1, endsAt - endpoint.clock.monotonic())
  const leftForHandlers = (): number => Math.max(0, endsAt - reserveMs - endpoint.clock.monotonic())
  const leftUntilAborted = (): number => leftForHandlers() + Math.max(ABORT_MS, Math.min(left(), reserveMs / 4))

  const calls = functions.drain?.()
  if (calls !== undefined) {
    collections.windDown?.(leftForHandlers())
    await atMost(endpoint, leftForHandlers(), calls)
  }
  // Work loops end before anything closes. Otherwise a job would fail on what it uses, and lose an attempt.
  const loops = collections.drain?.(leftForHandlers())
  if (loops !== undefined) await atMost(endpoint, leftUntilAborted(), loops)

  inspector[Symbol.dispose]()
  const replies = functions.close({ timeout: leftForHandlers() })
  if (functions.isUsed) await atMost(endpoint, leftUntilAborted(), replies)
  const leases = collections.finish?.(0)
  if (leases !== undefined) await atMost(endpoint, left() / 3, leases)
  onDrained()
  // Streams and groups leave time to notify the peers. A layer that is late is cut off when the endpoint closes.
  const handoverMs = left() - Math.min(left() / 5, CLOSE_RESERVE_MS)
  const closing = [replies, streams.close({ timeout: handoverMs }), collections.close()]
  const leaving = groups.close({ timeout: Math.min(handoverMs, MAX_HANDOVER_MS) })
  const groupsClosed = Promise.allSettled([leaving])
  await Promise.all([...closing, leaving].map((work) => atMost(endpoint, left(), work)))
  for (const layer of [discovery, endpoint]) await atMost(endpoint, left(), layer.close())
  await atMost(endpoint, RELEASE_MS, groupsClosed)
  if (onClosed !== undefined) await atMost(endpoint, Math.max(left(), CLOSE_RESERVE_MS), onClosed())
}

/** Resolves when `work` settles or after `ms`, whichever is first. A failure is only logged, because closing must continue. */
function atMost(endpoint: Endpoint, ms: number, work: Promise<unknown>): Promise<void> {
  return new Promise((resolve) => {
    const cancel = endpoint.clock.after(ms, resolve)
    work
      .catch((error: unknown) => endpoint.logger.warn('error while closing the network: %o', error))
      .finally(() => {
        cancel()
        resolve()
      })
  })
}
