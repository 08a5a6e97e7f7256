import { defineTopic, type TopicWriter } from '@mosaik/node'
import { CALLS, key, order, times } from '../inputs.ts'
import type { Rig } from '../rig.ts'
import type { Baseline, Sheet, Suite } from '../sheet.ts'
import { closeAll, count, countAsync, inTurn, reached } from '../work.ts'

export const TOPIC_SUITES: readonly Suite[] = [{ name: 'topic', n: 3_000, of: 'entries', run: entries }]

async function entries(sheet: Sheet, rig: Rig, n: number): Promise<void> {
  const { db } = await rig.replica()
  const topic = db.writer(defineTopic<unknown>('events', undefined, { retention: { entries: n } }))
  const text = JSON.stringify(order(1))
  const parseAll: Baseline = ['JSON.parse', () => times(n, () => JSON.parse(text))]
  await sheet.calls('append with an id', n, (i) => topic.append(order(i), { id: key(i) }), {
    redis: (i) => ['XADD', 'events', '*', 'v', order(i)],
  })
  await sheet.calls('append at the retention', CALLS, (i) => topic.append(order(i)))
  await sheet.once('read (scans)', n, () => countAsync(topic.read({ to: topic.end })), parseAll)
  await sheet.each('read of the last 20', () => countAsync(topic.read({ from: topic.end - 20, to: topic.end })))
  await sheet.once('consume (scans)', n, async () => {
    let seen = 0
    await using _consumer = topic.consume('one', () => void seen++)
    await reached(() => seen >= n)
  })
  await manyConsumers(sheet, topic, n / 20)
}

async function manyConsumers(sheet: Sheet, topic: TopicWriter<unknown>, total: number): Promise<void> {
  let consumers: { close(): unknown }[] = []
  await sheet.once('N / 20 consumers: starting', total, async () => {
    let seen = 0
    consumers = times(total, (i) => topic.consume(`cursor ${i}`, () => void seen++, { from: topic.end - 1 }))
    await reached(() => seen >= total)
  })
  await sheet.once('N / 20 consumers: per delivery', 10 * total, async () => {
    await inTurn(10, (i) => topic.append(i))
    await reached(() => count(topic.cursors.values().filter((at) => at === topic.end)) >= total)
  })
  await sheet.calls('N / 20 consumers: seek of another cursor', 50, () => topic.seek('other', 0), { width: 1 })
  await sheet.once('N / 20 consumers: closing', total, () => closeAll(consumers))
}
