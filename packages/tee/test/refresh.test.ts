import { createMetrics, peerIdOf, secretKey, silentLogger as logger, uniqueId } from '@mosaik/core'
import type { Ticket } from '@mosaik/core'
import { simWorld } from '@mosaik/core/testing'
import type { SimWorld } from '@mosaik/core/testing'
import { attest, createCollateralStore, readTeeTicket, teeValidator } from '@mosaik/tee'
import type { Collateral, CollateralSource, TdxCollateral } from '@mosaik/tee'
import { createMockTee } from '@mosaik/tee/testing'
import { describe, expect, it } from 'vitest'

const MINUTE = 60_000
const HOUR = 60 * MINUTE
const DAY = 24 * HOUR

/** A machine and its vendor. Collateral of day n is valid from day n - 1 to day n + 29. */
async function setUp({ clock }: SimWorld, platform: 'tdx' | 'snp') {
  const start = clock.now()
  const tee = createMockTee({ platform, now: start })
  const evidence = await tee.provider.quote(new Uint8Array(64))
  const first = tee.collateral.find(evidence) as Collateral
  const ofDay = (day: number): Collateral => {
    const later = createMockTee({ platform, vendor: tee.vendor, now: start + day * DAY }).collateral.find(evidence) as Collateral
    return 'key' in first ? { ...later, key: first.key } : later
  }
  /** Creates a source that fails while its `answer` is undefined. */
  const sourceOf = (answer?: Collateral) => {
    const source = {
      platform,
      answer,
      calls: 0,
      fetch: async () => (source.calls++, source.answer ?? Promise.reject(new Error('the service is down'))),
    }
    return source satisfies CollateralSource
  }
  const shown: Ticket[] = []
  const me = { peerId: peerIdOf(secretKey('guest')), networkId: uniqueId('refresh') }
  const board = { me, replaceTicket: (ticket: Ticket) => void shown.push(ticket), removeTicket: () => {} }
  const validator = teeValidator({ [platform]: { measurements: 'any', roots: tee.roots } })
  const verify = (): unknown => validator.validate((shown.at(-1) as Ticket).data, { ...me, now: clock.now() })
  return { clock, provider: tee.provider, evidence, ofDay, sourceOf, board, shown, verify }
}

describe.each(['tdx', 'snp'] as const)('for %s', (platform) => {
  it('a store asks the next source when a cache has expired or older collateral, and then pauses', async () => {
    await using world = simWorld({ seed: 1 })
    const { clock, evidence, ofDay, sourceOf } = await setUp(world, platform)
    const [cache, vendor, metrics] = [sourceOf(ofDay(-40)), sourceOf(ofDay(0)), createMetrics()]
    await using store = await createCollateralStore({ sources: [cache, vendor], clock, logger, metrics })
    const current = await store.fetch(evidence)
    expect(current).toBe(vendor.answer)
    expect(metrics.text()).toContain('mosaik_tee_collateral_fetches{result="stale"} 1')

    await world.run(20 * DAY)
    ;[cache.answer, vendor.answer] = [ofDay(-1), undefined]
    for (let i = 0; i < 5; i++) expect([await store.fetch(evidence), store.find(evidence)]).toEqual([current, current])
    expect([cache.calls, vendor.calls]).toEqual([2, 2])

    await world.run(5 * DAY)
    vendor.answer = ofDay(25)
    expect(await store.fetch(evidence)).toBe(vendor.answer)
  })

  it('a store refreshes on fetch after half of the validity, also after a restart, and keeps its entry if that fails', async () => {
    await using world = simWorld({ seed: 1 })
    const { clock, evidence, ofDay, sourceOf } = await setUp(world, platform)
    const vendor = sourceOf(ofDay(0))
    await using before = await createCollateralStore({ sources: [vendor], clock, logger })
    const current = await before.fetch(evidence)
    await world.run(20 * DAY)
    await using store = await createCollateralStore({ sources: [vendor], bundle: before.export(), clock, logger })
    vendor.answer = undefined
    expect([await store.fetch(evidence), await store.fetch(evidence), vendor.calls]).toEqual([current, current, 2])
    await world.run(MINUTE)
    vendor.answer = ofDay(20)
    expect(await store.fetch(evidence)).toBe(vendor.answer)
  })

  it('a ticket gets its collateral soon after the service is back, with increasing delays until then', async () => {
    await using world = simWorld({ seed: 1 })
    const { clock, provider, ofDay, sourceOf, board, shown, verify } = await setUp(world, platform)
    const vendor = sourceOf()
    await using collateral = await createCollateralStore({ sources: [vendor], clock, logger })
    await using _attestation = await attest(board, { provider, collateral, clock, logger })
    await world.run(5 * MINUTE)
    expect(verify).toThrow('add a source or a bundle')
    expect(vendor.calls).toBeOneOf([7, 8, 9, 10]) // The fetches happen after about 0, 10, 30 and 70 s, and then every 50 s.
    vendor.answer = ofDay(0)
    await world.run(MINUTE)
    expect(verify).not.toThrow()
    await world.run(6 * HOUR)
    const [first = 0, ...times] = shown.map((ticket) => readTeeTicket(ticket).claims.quotedAt)
    expect(times.map((time) => Math.round((time - first) / MINUTE))).toEqual([0, 240])
  })

  it('a ticket is replaced before its collateral expires, when the vendor publishes late', async () => {
    await using world = simWorld({ seed: 1 })
    const { clock, provider, ofDay, sourceOf, board, verify } = await setUp(world, platform)
    const vendor = sourceOf(ofDay(0))
    await world.run(29 * DAY - HOUR)
    await using collateral = await createCollateralStore({ sources: [vendor], clock, logger })
    await using _attestation = await attest(board, { provider, collateral, clock, logger })
    await world.run(40 * MINUTE)
    vendor.answer = ofDay(29)
    await world.run(21 * MINUTE)
    expect(verify).not.toThrow()
  })
})

it('a store keeps the newer of each part, so a cache cannot bring back an old revocation list', async () => {
  await using world = simWorld({ seed: 1 })
  const { clock, evidence, ofDay, sourceOf } = await setUp(world, 'tdx')
  const [old, current, next] = [-1, 0, 20].map(ofDay) as [TdxCollateral, TdxCollateral, TdxCollateral]
  const cache = sourceOf(current)
  await using store = await createCollateralStore({ sources: [cache], clock, logger })
  await store.fetch(evidence)
  await world.run(20 * DAY)
  cache.answer = { ...next, pckCrl: old.pckCrl }
  expect(await store.fetch(evidence)).toMatchObject({ tcbInfo: next.tcbInfo, pckCrl: current.pckCrl })
})
