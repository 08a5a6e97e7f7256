import { createTicketCache, type Ticket, type TicketValidator, uniqueId, validateTickets } from '@mosaik/core'
import { issueJwt, jwtValidator } from '@mosaik/core/jwt'
import { groupKey, groupKeyFrom } from '@mosaik/node'
import { simWorld } from '@mosaik/node/testing'
import { attest, teeValidator } from '@mosaik/tee'
import { createMockTee } from '@mosaik/tee/testing'
import { expect, it } from 'vitest'

const key = { alg: 'HS256', key: '01'.repeat(32) } as const
const otherKey = { alg: 'HS256', key: '02'.repeat(32) } as const
const jwt = { keys: [key], issuers: ['us'] }
const tee = { tdx: { measurements: { rtmr1: 'a1'.repeat(48) } }, snp: { measurements: 'any' } } as const

it('keeps the signatures and group ids of 0.7.0, also with the old signature as id', async () => {
  await using world = simWorld({ seed: 1 })
  await world.run(async () => {
    const idOf = async (requireTicket: TicketValidator[]) =>
      (await world.node('ids')).groups.join({ key: groupKey('key'), requireTicket }).id
    const [a, b] = [jwtValidator(jwt), teeValidator(tee)]
    const id = await idOf([a, b])
    expect([a.signature, b.signature, id]).toEqual([
      '05dd1f5d7d5278dac842d31bfb4752d0c2403959b318bd529b52e036e0a4b0b9',
      '81b5b2d22a758313ccf777113859c2ecfa79853dd773ea7c4154390647ee89bd',
      '791ab58720a183333c3a8359974e7cf3bd72c54a06b9ebba67e5cef2440e0185',
    ])
    expect(await idOf([jwtValidator({ id: a.signature, keys: [otherKey] }), teeValidator({ id: b.signature, snp: tee.snp })])).toBe(id)
  })
})

it('makes no group key from an id', () => {
  const validator = jwtValidator({ ...jwt, id: 'members' })
  expect(validator.signature).toBe(uniqueId('members'))
  expect(() => groupKeyFrom(validator)).toThrow('no id')
})

it('updates only the given options, all or nothing, and shares no cached verdict', async () => {
  await using world = simWorld({ seed: 1 })
  await world.run(async () => {
    const { local, id: networkId, discovery } = await world.node('ids')
    const [cache, now] = [createTicketCache(), world.clock.now()]
    const check = (validator: TicketValidator, ticket: Ticket) => () =>
      validateTickets(validator, [ticket], { peerId: local.id, networkId, now }, cache)
    const token = (issuer: string) => issueJwt({ key, issuer, peer: local.id, issuedAt: now })
    const members = jwtValidator({ ...jwt, id: 'members' })
    for (const bad of [{ keys: [] }, { keys: undefined }, { keys: [otherKey], id: 'others' }, { key }, undefined])
      expect(() => members.update(bad as never)).toThrow(expect.objectContaining({ code: 'ERR_INVALID_OPTION' }))
    expect(check(members, token('us'))).not.toThrow()
    expect(check(jwtValidator({ id: 'members', keys: [otherKey] }), token('us'))).toThrow('signature')
    members.update({ keys: [key, otherKey] })
    expect(check(members, token('them'))).toThrow('iss')
    members.update({ issuers: undefined })
    expect(check(members, token('them'))).not.toThrow()

    const { provider, roots, collateral } = createMockTee({ ...tee.tdx, now })
    await using attestation = await attest(discovery, { provider, clock: world.clock })
    const guests = teeValidator({ id: 'guests', tdx: { ...tee.tdx, roots }, collateral })
    guests.update({ snp: tee.snp })
    expect(check(guests, attestation.ticket.value)).not.toThrow()
    guests.update({ tdx: undefined })
    expect(check(guests, attestation.ticket.value)).toThrow('no policy for tdx')
    expect(() => guests.update({ snp: undefined })).toThrow('needs a policy')
  })
})
