// @module-tag slow
import { databaseKeyOf, groupKeyOf, storeIdOf } from '@mosaik/collections/internal'
import { createLink, uniqueId } from '@mosaik/core'
import { simWorld } from '@mosaik/core/testing'
import { createDiscovery } from '@mosaik/discovery'
import { expect, it } from 'vitest'
import { decodeFrame, encodeFrame } from '../../src/bond/wire/frames.ts'
import { BOND_PROTOCOL, GroupCloseReasons } from '../../src/bond/wire/protocol.ts'
import { groupKey } from '../../src/index.ts'
import { CLIENT_PROTOCOL, keysHeldBy, readKeyText } from '../../src/internal/index.ts'
import { journal, MixedGroup, previous } from './mixed.ts'

const secret = 'sesame'
const { signal } = new AbortController()
const GROUPS = {
  'a state machine': [journal, groupKey('versions')],
  'a database': [
    (program, groups, storage) => program.openDatabase(program.createCollections(groups), 'shop', { storage, secret }),
    databaseKeyOf('shop', secret),
  ],
  'a standalone collection': [
    (program, groups, storage) => program.createCollections(groups).writer(program.defineMap('stock', undefined, { secret }), { storage }),
    groupKeyOf(storeIdOf('stock', undefined), secret),
  ],
}

it.each(Object.keys(GROUPS))('a member of the previous release proves the key of %s to a caller with the full key', async (layout) => {
  const [open, key] = GROUPS[layout]
  await using mixed = new MixedGroup('proofs', 'memory', (...parts) => ({ group: open(...parts).group }))
  const member = await mixed.add(previous)
  const { group } = await mixed.settled()
  // The node with the lower id opens a bond's channel, so the handshake has two forms.
  for (const sides = new Set(); sides.size < 2;) {
    const { endpoint } = await mixed.place()
    sides.add(endpoint.id < member.endpoint.id)
    const discovery = await mixed.world.run(createDiscovery(endpoint, { bootstrap: [...member.endpoint.addresses] }))
    await mixed.world.run(discovery.catalog.until((peers) => peers.has(member.endpoint.id)))
    const proved = async (...keys) =>
      (await mixed.world.run(keysHeldBy(endpoint, member.endpoint.id, new Map([[group.id, keys]]), signal))).get(group.id)
    expect(await proved(groupKey('wrong'), groupKey(readKeyText(key)))).toBeUndefined()
    expect(await proved(groupKey('wrong'), key)).toBe(key)
  }
  expect(group.members.value).toHaveLength(1)
  expect(member.warnings.filter((text) => !text.includes('does not know the key'))).toEqual([])
})

it('a node that claims the previous release fails the handshake of a bond without the key', async () => {
  await using world = simWorld({ seed: 1 })
  const [impostor, group, guess] = [await world.endpoint('shop'), uniqueId('group'), new Uint8Array(32)]
  impostor.handle(CLIENT_PROTOCOL, (stream) => createLink(stream, { clock: world.clock }).abort(GroupCloseReasons.GroupNotFound))
  const ANSWERS = {
    start: { type: 'welcome', run: 1n },
    open: { type: 'answer', n: 1, nonce: guess, proof: guess, observer: false },
    ask: { type: 'open', n: 1, groupId: group, nonce: guess, observer: false },
    answer: { type: 'prove', n: 1, proof: guess, hello: guess },
  }
  const sent = new Set()
  impostor.handle(BOND_PROTOCOL, (stream) => {
    const link = createLink(stream, { clock: world.clock })
    link.onMessage((message) => {
      const answer = ANSWERS[decodeFrame(message).type]
      sent.add(answer.type)
      link.send(encodeFrame(answer))
    })
  })
  for (const sides = new Set(); sides.size < 2;) {
    const caller = await world.endpoint('shop')
    sides.add(caller.id < impostor.id)
    await world.run(caller.connect(impostor.addresses[0]))
    expect(await world.run(keysHeldBy(caller, impostor.id, new Map([[group, [groupKey(secret)]]]), signal))).toEqual(new Map())
  }
  expect(sent).toEqual(new Set(['welcome', 'answer', 'open', 'prove']))
})
