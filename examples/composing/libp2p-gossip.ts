import { hash } from 'node:crypto'
import { TopicValidatorResult } from '@libp2p/gossipsub'
import type { GossipSub } from '@libp2p/gossipsub'
import { createWatch, MAX_GOSSIP_BYTES, MosaikError } from 'mosaik/core'
import type { Gossip, PeerId } from 'mosaik/core'
import { systemLogger } from 'mosaik/core/system'

const VERDICTS = { accept: TopicValidatorResult.Accept, ignore: TopicValidatorResult.Ignore, reject: TopicValidatorResult.Reject }
const REMEMBERED = { messages: 10_000, ms: 120_000 }

/** Carries Mosaik's gossip in topics that begin with `prefix`, until `closed` aborts. */
export function gossipOn(pubsub: GossipSub, prefix: string, closed: AbortSignal): Gossip {
  return {
    join(name, receive) {
      const topic = prefix + name
      if (pubsub.topicValidators.has(topic)) throw new MosaikError('ERR_ALREADY_EXISTS', `the topic ${name} is already joined`)
      const isNew = duplicateFilter()
      pubsub.topicValidators.set(topic, (from, { data }) => VERDICTS[isNew(data) ? receive(data, from.toString() as PeerId) : 'ignore'])
      pubsub.subscribe(topic)

      // gossipsub forwards messages to a new subscriber only after its next heartbeat.
      const neighbours = createWatch<ReadonlySet<PeerId>>(new Set())
      function refresh(): void {
        const peers = new Set(pubsub.getSubscribers(topic).map((peer) => peer.toString() as PeerId))
        if (peers.symmetricDifference(neighbours.value).size > 0) neighbours.set(peers)
      }
      pubsub.addEventListener('gossipsub:heartbeat', refresh)

      function publish(data: Uint8Array): void {
        if (data.length > MAX_GOSSIP_BYTES) throw new MosaikError('ERR_TOO_LARGE', `${data.length} bytes are too many for gossip`)
        pubsub.publish(topic, new Uint8Array(data)).catch((error: unknown) => systemLogger.info('gossip was not sent: %s', error))
      }

      function leave(): void {
        closed.removeEventListener('abort', leave)
        pubsub.removeEventListener('gossipsub:heartbeat', refresh)
        pubsub.topicValidators.delete(topic)
        if (pubsub.getTopics().includes(topic)) pubsub.unsubscribe(topic)
      }
      closed.addEventListener('abort', leave)
      return { neighbours, publish, leave }
    },
  }
}

/** Mosaik identifies a message by its content, and gossipsub by its sender and number. */
function duplicateFilter(): (data: Uint8Array) => boolean {
  const seenAt = new Map<string, number>()
  return (data) => {
    const now = performance.now()
    for (const [oldest, at] of seenAt) {
      if (seenAt.size < REMEMBERED.messages && now - at < REMEMBERED.ms) break
      seenAt.delete(oldest)
    }
    const digest = hash('sha256', data)
    if (seenAt.has(digest)) return false
    seenAt.set(digest, now)
    return true
  }
}
