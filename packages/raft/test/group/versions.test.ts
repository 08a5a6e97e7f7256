import { simDisk } from '@mosaik/core/testing'
import { expect, it } from 'vitest'
import type { EntryData } from '../../src/logic/entry.ts'
import { fileLog } from '../../src/storage/file-log.ts'
import type { LogStore } from '../../src/storage/types.ts'
import type { GroupEvent } from '../../src/types.ts'
import { EvilMember } from './support/evil.ts'
import { GroupWorld, outcome } from './world.ts'

it('a member announces its version on each bond, and takes those of the previous and of later versions', async () => {
  await using world = new GroupWorld('announced')
  const nodes = await world.cluster(3)
  const other = await EvilMember.join(world, nodes)
  for (const bond of other.bonds) {
    await world.run(world.until(() => bond.statuses.length > 0, 'it has announced its version'))
    expect(bond.statuses).toEqual([Uint8Array.of(10, 8, 1, 0)])
    for (const status of [[4], [255], [6, ...Array.from({ length: 63 }, () => 7)]]) {
      bond.announce(Uint8Array.from(status))
      await world.run(world.pass(150))
    }
    expect(bond.closed).toBeUndefined()
  }
  await world.run(nodes[0]!.group.execute('one'))
})

/** An entry as a later version might encode it. */
const later = { kind: 'no-op', encoded: Uint8Array.of(77, 1, 2, 3) } as EntryData

it('a member that is too old for its group says so and stops; the others go on', async () => {
  await using world = new GroupWorld('too old')
  const nodes = await world.voters(3)
  const leader = await world.ledBySame(nodes)
  await world.run(leader.group.execute('before'))
  const old = nodes.find((node) => node !== leader)!
  const newer = await EvilMember.join(world, [old])
  const { term, position } = old.group
  const previous = position.value
  const entries = [{ index: previous.index + 1, term: term + 1, data: later }]
  newer.bonds[0]!.say({ type: 'append', previous, entries, commit: previous.index + 1 }, { term: term + 1 })
  await world.run(world.until(() => old.told.some(({ type }) => type === 'failed'), 'it has stopped'))
  expect(old.told.at(-1)).toMatchObject({ error: { code: 'ERR_GROUP_FAILED', message: expect.stringContaining('upgrade this member') } })
  expect(await world.run(outcome(old.group.execute('refused')))).toBe('ERR_GROUP_FAILED')
  for (const { group } of nodes.filter((node) => node !== old)) await world.run(group.execute('after'))
})

it('a store that a later version has written is refused as such, and stays as it is', async () => {
  await using world = new GroupWorld('later store')
  const disk = simDisk({ seed: 'later store' })
  const store = (): LogStore => fileLog('/log', { disk: disk.mount() })
  const node = await world.node({ storage: store() })
  await world.run(node.group.execute('before'))
  await world.run(node.groups.close())
  const log = store()
  await log.open()
  const { term, index } = log.last
  await log.write({ entries: [{ index: index + 1, term, bytes: later.encoded! }] })
  await log.close()
  await world.restart(node, { storage: store() })
  const failed = (): GroupEvent | undefined => node.told.find(({ type }) => type === 'failed')
  await world.run(world.until(() => failed() !== undefined, 'it is refused'))
  expect(failed()).toMatchObject({
    error: { code: 'ERR_STORAGE', message: expect.stringContaining('kind 77 is understood only by a later version') },
  })
  await log.open()
  expect(log.last.index).toBe(index + 1)
})
