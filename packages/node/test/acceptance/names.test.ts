import { format } from 'node:util'
import { defineMap } from '@mosaik/collections'
import { createMetrics } from '@mosaik/core'
import type { Logger, Metrics } from '@mosaik/core'
import { inspect } from '@mosaik/inspect'
import { groupKey } from '@mosaik/raft'
import { defineStream } from '@mosaik/streams'
import { expect, it } from 'vitest'
import { stage } from './support.ts'

const short = ({ id }: { readonly id: string }): string => id.slice(0, 10)
const infoOf = (metrics: Metrics): string[] => metrics.text().match(/^mosaik_\w+_info.*/gm) ?? []

function loggerInto(lines: string[]): Logger {
  const write = (...args: unknown[]): void => void lines.push(format(...args))
  return { debug() {}, info() {}, warn: write, error: write }
}

it('info series name streams, groups and collections until their last handle closes', () =>
  stage('info', async ({ node }) => {
    const metrics = createMetrics()
    const a = await node({ metrics })
    const [Ticks, Invoices] = [defineStream('ticks "EU"'), defineMap('invoices')]
    const [producer, consumer] = [a.streams.produce(Ticks), a.streams.consume(Ticks)]
    const invoices = a.collections.writer(Invoices)
    const group = a.groups.join({ key: groupKey('k'), name: 'cron' })
    const [network, held] = [`network="${short(a)}"`, `group="${short(a.groups.describe()[0]!)}"`]
    const stream = String.raw`mosaik_streams_info{name="ticks \"EU\"",${network},stream="${short(Ticks)}"} 1`
    expect(infoOf(metrics)).toEqual([
      stream,
      `mosaik_groups_info{${held},kind="map",name="invoices",${network}} 1`,
      `mosaik_groups_info{group="${short(group)}",kind="group",name="cron",${network}} 1`,
      `mosaik_collections_info{${held},kind="map",name="invoices",${network},store="${short(Invoices)}"} 1`,
    ])
    await invoices.insert(1, 2)
    const described = (line: string): string[] => metrics.text().match(new RegExp(`(?<=^# ${line} )\\w+`, 'gm')) ?? []
    expect(described('HELP')).toEqual(described('TYPE'))
    await Promise.all([producer.close(), invoices.close(), group.close()])
    expect(infoOf(metrics)).toEqual([stream])
    await consumer.close()
    expect(infoOf(metrics)).toEqual([])
  }))

it('warnings name groups and collections, but not a collection with a secret, and not to other nodes if names are withheld', () =>
  stage('warnings', async ({ node, pass }) => {
    const [lines, metrics] = [[] as string[], createMetrics()]
    const a = await node({ logger: loggerInto(lines), metrics, discovery: { about: false } })
    const b = await node({ logger: false, quorum: 2 })
    const Hidden = defineMap('salaries', undefined, { secret: 's' })
    for (const { collections, groups } of [a, b]) {
      collections.writer(defineMap('100%s invoices'))
      collections.writer(Hidden)
      groups.join({ key: groupKey('k'), name: 'cron' })
    }
    await pass(20_000)
    const hidden = `collection ${short(a.groups.describe()[1]!)}`
    expect(lines.map((line) => line.slice(0, line.indexOf(`: member ${b.local.id} has quorum 2`))).toSorted()).toEqual(
      ['collection 100%s invoices', hidden, 'group cron'].toSorted(),
    )
    a.collections.writer(defineMap('salaries', { value: { encode: () => new Uint8Array(), decode: () => 0 } }, { secret: 's' }))
    expect(lines.at(-1)).toContain(`${hidden}: another handle`)
    expect(metrics.text()).not.toContain('salaries')
    const backup = a.groups.join({ key: groupKey('lonely'), name: 'backup', quorum: 2 })
    await pass(11_000)
    expect(lines.at(-1)).toMatch(/^group backup waits: /)
    await backup.close()
    const { warnings } = await inspect(b, a.local.id)
    expect(warnings).toHaveLength(3)
    expect(JSON.stringify(warnings)).not.toMatch(/invoices|salaries|cron|backup/)
  }))
