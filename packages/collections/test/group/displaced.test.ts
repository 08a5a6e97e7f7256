import { format } from 'node:util'
import type { Logger } from '@mosaik/core'
import { expect, it } from 'vitest'
import { defineMap } from '../../src/index.ts'
import type { MapChange } from '../../src/index.ts'
import { CollectionWorld } from './world.ts'

type Value = { side: string }

const KEYS = ['k1', 'k2', 'k3', 'k4', 'k5', 'k6', 'k7']

/** Two lineages write the same seven keys and merge. Returns what each member reported. */
async function conflict(secret?: string) {
  await using world = new CollectionWorld('displaced', { quorum: 1 })
  const definition = defineMap<string, Value>('prices', undefined, { consensus: 'fast', ...(secret !== undefined && { secret }) })
  const start = async () => {
    const warnings: string[] = []
    const warn = (...args: unknown[]): void => void warnings.push(format(...args))
    return { node: await world.node({ logger: { debug() {}, info() {}, warn, error: warn } as Logger }), warnings }
  }
  const started = [await start(), await start()]
  const heal = world.partition(started[0]!.node)
  const members = started.map((each) => ({
    ...each,
    prices: each.node.collections.writer(definition),
    changes: [] as MapChange<string, Value>[],
  }))
  for (const [side, { prices, changes }] of members.entries()) {
    await world.run(prices.extend(KEYS.map((key) => [key, { side: `${side}` }])))
    void (async () => {
      for await (const change of prices.changes()) changes.push(change)
    })()
  }
  heal()
  await world.together(...members.map(({ prices }) => prices))
  await world.run(members[0]!.prices.insert('last', { side: '' }))
  await world.level(members[0]!.prices, members[1]!.prices)
  return members.map(({ node, warnings, prices, changes }) => ({
    read: () => prices.snapshot(),
    kept: prices.get('k1') as Value,
    lists: changes.flatMap((change) => (change.type === 'reset' && change.displaced !== undefined ? [change.displaced] : [])),
    warnings: warnings.filter((text) => text.includes('displaced')),
    metric: /^mosaik_collections_displaced\S* ([1-9]\d*)/m.exec(node.endpoint.metrics.text())?.[1],
    summary: node.collections.describe()[0]?.displaced,
  }))
}

it('both sides report displaced values once: as copies to the program, in a warning, a metric and the description', async () => {
  for (const { kept, lists, warnings, metric, summary, read } of await conflict()) {
    const value = { side: kept.side === '0' ? '1' : '0' }
    expect(lists.map((list) => [...list])).toEqual([KEYS.map((key) => ({ key, kept, value }))])
    lists[0]![0]!.kept!.side = 'changed'
    expect(read().get('k1')).toEqual(kept)
    expect(warnings).toEqual([expect.stringMatching(/prices: a merge displaced 7 of its values.*; keys: …, 'k3', 'k4', 'k5', 'k6', 'k7'$/)])
    expect(metric).toBe('7')
    const texts = { kept: `{ side: '${kept.side}' }`, value: `{ side: '${value.side}' }` }
    expect(summary).toEqual({ count: 7, latest: KEYS.slice(2).map((key) => ({ key: `'${key}'`, ...texts })) })
  }
})

it('a collection with a secret shows its name and displaced values only to the program', async () => {
  for (const { lists, warnings, summary } of await conflict('sesame')) {
    expect([lists[0]?.length, warnings.length, summary]).toEqual([7, 1, { count: 7, latest: [] }])
    expect(warnings[0]).not.toMatch(/prices|k7/)
  }
})
