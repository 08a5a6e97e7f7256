import { sleep } from '@mosaik/core'
import type { Clock, PeerId } from '@mosaik/core'
import type { Producer, StreamId } from '@mosaik/node'
import type { Overview } from '../overview/index.ts'

/** Longest wait for a consumer that a report shows, ms. It may never subscribe: it chooses its producers. */
const KNOWN_MS = 5_000
/** Wait for subscriptions that may exist, ms: `mosaik sub` gives no report, and the consumers of a node share one only if their `where` is equal. */
const UNKNOWN_MS = 1_000
const POLL_MS = 10

/** Waits until the stream's existing consumers have subscribed to a new producer. Returns the names of the nodes that have not. */
export async function awaitSubscribers(
  producer: Pick<Producer<unknown>, 'consumers'>,
  stream: StreamId,
  { nodes, streams }: Overview,
  { clock, signal }: { readonly clock: Clock; readonly signal: AbortSignal },
): Promise<readonly string[]> {
  const begun = clock.monotonic()
  const shown = new Set(streams.find(({ id }) => id === stream)?.consumers.map(({ peerId }) => peerId))
  const reachable = nodes.filter(({ status }) => status !== 'unreachable')
  const subscriptions = (peer: PeerId): number =>
    producer.consumers.filter((each) => each.peerId === peer && each.state === 'connected').length
  for (;;) {
    const absent = reachable.filter(({ peerId }) => shown.has(peerId) && subscriptions(peerId) === 0)
    const mayBeMore = reachable.some(({ peerId, report }) => {
      const consumers = report?.streams.filter(({ id, role }) => id === stream && role === 'consumer').length
      return subscriptions(peerId) < (consumers ?? 1)
    })
    const limit = absent.length > 0 ? KNOWN_MS : mayBeMore ? UNKNOWN_MS : 0
    if (clock.monotonic() - begun >= limit) return absent.map(({ name }) => name)
    await sleep(clock, POLL_MS, { signal })
  }
}
