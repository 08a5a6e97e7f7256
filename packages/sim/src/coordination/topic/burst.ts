import { defineTopic, MosaikError, type TopicWriter } from '@mosaik/node'
import { openerOf } from '../../form.ts'
import type { TopicMember } from './log-oracle.ts'
import type { TopicRun } from './rules.ts'

const MIB = 2 ** 20
/** The lag from which the manual lets an append fail, in bytes. */
const LAG_BYTES = 48 * MIB
/** Time allowed for the new group to form, and for the appends to end, in ms. */
const BURST_MS = 60_000
const Uploads = defineTopic<Uint8Array>('uploads')

/**
 * Fills a topic with the default limit while its cursor stands still, and then lets two replicas and a client append at the same moment, so
 * that none sees the others' appends. The topic has a group of its own, because the world's takes a snapshot every few entries.
 */
export async function playLargeAppends(run: TopicRun, members: readonly TopicMember[]): Promise<void> {
  const draw = run.draw.under('burst')
  const client = members.find(({ isClient }) => isClient)
  const topics = await openOnAll(run, [...members.slice(0, 2), ...(client === undefined ? [] : [client])])
  const first = topics[0] as TopicWriter<Uint8Array>
  const taken = { entries: 0, bytes: 0, refusals: 0 }
  const append = async (topic: TopicWriter<Uint8Array>, mib: number): Promise<void> => {
    try {
      await topic.append(new Uint8Array(mib * MIB))
      taken.entries++
      taken.bytes += mib * MIB
    } catch (error) {
      if (!MosaikError.is(error, 'ERR_FULL')) throw error
      taken.refusals++
    }
  }
  await first.seek('archive', 0)
  for (let i = 0; i < 3; i++) await append(first, 15)
  run.log('a burst of large appends')
  run.count('bursts of large appends')
  await Promise.all(topics.map((topic) => append(topic, draw.int(10, 15))))
  await first.when.current()
  run.count('appends refused for a cursor', taken.refusals)
  if (first.start !== 0 || first.end !== taken.entries)
    run.violate('cursors-are-not-overrun', `the cursor is at 0, and ${taken.entries} appends have left ${first.start} to ${first.end}`)
  if (taken.bytes <= LAG_BYTES) run.violate('cursors-are-not-overrun', `all appends were refused at a lag of ${taken.bytes} bytes`)
}

async function openOnAll(run: TopicRun, members: readonly TopicMember[]): Promise<TopicWriter<Uint8Array>[]> {
  const topics: TopicWriter<Uint8Array>[] = []
  for (const { network, isClient, name } of members) {
    const topic = openerOf(network, run.isInDatabase && 'uploads', isClient ? { client: true } : {})(Uploads, { copy: !isClient })
    const hasJoined = (): boolean => topic.isOnline && topic.group.lineage === (topics[0] ?? topic).group.lineage
    await run.reach('replicas-converge', BURST_MS, () => (hasJoined() ? undefined : `${name} has not joined the topic uploads`))
    topics.push(topic)
  }
  return topics
}
