import { generateSecretKey, peerIdOf } from '@mosaik/core'
import type { CanonicalValue } from '@mosaik/core'
import { describe, expect, it } from 'vitest'
import { MAX_OFFERED, offerFrame, readPunchedPort, readOffer } from '../../src/nat/logic/upgrade-offer.ts'
import { createPunchPlan, PUNCH_INTERVAL, MAX_PUNCH_PLANS, COOLDOWN_MS, FLAP_WINDOW_MS } from '../../src/nat/logic/punch-plan.ts'

const peer = peerIdOf(generateSecretKey())
const other = peerIdOf(generateSecretKey())
const at = (n: number, id = peer): string => `/ip4/203.0.113.7/udp/${n}/quic-v1/p2p/${id}`

describe('the offers of a direct upgrade', () => {
  it('is read as it was written', () => {
    const offer = { addresses: [at(1)], from: '/ip4/203.0.113.7/udp/2', door: '/ip4/203.0.113.7/udp/3' }
    expect(readOffer(offerFrame(offer), peer)).toEqual(offer)
    expect(offerFrame({ addresses: [], from: undefined, door: undefined })).toEqual({ addresses: [] })
  })

  it('has only addresses of the peer itself, without relays, and sixteen at most', () => {
    const addresses = [at(1, other), `${at(1, other)}/p2p-circuit/p2p/${peer}`, '/ip4/203.0.113.7/udp/1', 'nonsense', 7, at(2)]
    expect(readOffer({ addresses, from: 5, door: 'x'.repeat(1_000) }, peer)).toEqual({ addresses: [at(2)] })
    expect(readOffer({ addresses: Array.from({ length: 100 }, (_, i) => at(i + 1)) }, peer).addresses).toHaveLength(MAX_OFFERED)
  })

  it.each<CanonicalValue>([null, true, 'text', 7, {}, { addresses: 'text' }, new Uint8Array(3)])('is refused: %o', (frame) => {
    expect(() => readOffer(frame, peer)).toThrow('must contain a list of addresses')
  })

  it('may end with a punched port', () => {
    expect(readPunchedPort({ door: '/ip4/203.0.113.7/udp/3' })).toBe('/ip4/203.0.113.7/udp/3')
    for (const frame of [true, false, null, {}, [], 'door', { door: 4 }, { door: '' }])
      expect(readPunchedPort(frame), String(frame)).toBeUndefined()
  })
})

describe('the punch plan', () => {
  it('a failed punch is repeated after 30 s with a higher hop limit', () => {
    const plan = createPunchPlan()
    expect(plan.nextHopLimit(peer, 0)).toBe(5)
    expect(plan.nextHopLimit(peer, PUNCH_INTERVAL - 1)).toBeUndefined()
    expect(plan.nextHopLimit(other, 1)).toBe(5)
    expect(plan.nextHopLimit(peer, PUNCH_INTERVAL)).toBe(64)
    expect(plan.nextHopLimit(peer, 2 * PUNCH_INTERVAL)).toBe(5)
  })

  it('after a successful punch the next one need not wait', () => {
    const plan = createPunchPlan()
    plan.nextHopLimit(peer, 0)
    plan.succeeded(peer)
    expect(plan.nextHopLimit(peer, 1)).toBe(64)
  })

  it('one that breaks twice within 2 min is left alone for 10 min', () => {
    const plan = createPunchPlan()
    plan.broke(peer, 0)
    plan.broke(peer, FLAP_WINDOW_MS)
    expect(plan.cooldown(peer, FLAP_WINDOW_MS)).toBe(0)
    plan.broke(peer, 2 * FLAP_WINDOW_MS - 1)
    expect(plan.cooldown(peer, 2 * FLAP_WINDOW_MS)).toBe(COOLDOWN_MS - 1)
    expect(plan.cooldown(peer, 2 * FLAP_WINDOW_MS + COOLDOWN_MS)).toBe(0)
  })

  it('each reason is news once, and so many peers are remembered', () => {
    const plan = createPunchPlan()
    expect([plan.isNewReason(peer, 'a'), plan.isNewReason(peer, 'b'), plan.isNewReason(peer, 'a')]).toEqual([true, true, false])
    for (let i = 0; i < MAX_PUNCH_PLANS; i++) plan.cooldown(`${other}${i}` as typeof other, 0)
    expect(plan.isNewReason(peer, 'a')).toBe(true)
  })
})
