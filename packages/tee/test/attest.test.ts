import { generateSecretKey, MosaikError, peerIdOf, silentLogger, uniqueId } from '@mosaik/core'
import type { Logger, Ticket } from '@mosaik/core'
import { simWorld } from '@mosaik/core/testing'
import { attest, readTeeTicket } from '@mosaik/tee'
import type { QuoteProvider, TicketBoard } from '@mosaik/tee'
import { createMockTee } from '@mosaik/tee/testing'
import { expect, it } from 'vitest'

/** Returns a ticket board that records every ticket that it is given. */
function board(): TicketBoard & { readonly shown: Ticket[] } {
  const shown: Ticket[] = []
  return {
    shown,
    me: { peerId: peerIdOf(generateSecretKey()), networkId: uniqueId('attest') },
    replaceTicket: (ticket) => void shown.splice(0, Infinity, ticket),
    removeTicket: (id) => void shown.splice(0, Infinity, ...shown.filter((ticket) => ticket.id !== id)),
  }
}

it('renews after a third of the lifetime, tries again when that fails, and takes the ticket back', async () => {
  await using world = simWorld({ seed: 1 })
  const { clock } = world
  const start = clock.now()
  const tee = createMockTee({ now: start })
  const asked: number[] = []
  let isDown = false
  const provider: QuoteProvider = {
    platform: 'tdx',
    quote: (reportData) => {
      asked.push(clock.now() - start)
      return isDown ? Promise.reject(new MosaikError('ERR_TEE_UNAVAILABLE', 'the host sleeps')) : tee.provider.quote(reportData)
    },
  }
  const warnings: string[] = []
  const logger: Logger = { debug() {}, info() {}, error() {}, warn: (...words) => void warnings.push(words.join(' ')) }
  const entry = board()
  const attestation = await attest(entry, { provider, clock, lifetime: '100s', logger })
  expect(readTeeTicket(attestation.ticket.value)).toMatchObject({
    claims: { ...entry.me, quotedAt: start, expiresAt: start + 100_000 },
    evidence: attestation.evidence,
  })
  await world.run('60s')
  expect(asked).toEqual([0, 33_334])
  expect(entry.shown).toEqual([attestation.ticket.value])
  isDown = true
  await world.run('60s')
  expect(asked.length).toBeGreaterThan(4)
  expect(warnings[0]).toContain('the host sleeps')
  isDown = false
  await world.run('10s')
  expect(readTeeTicket(attestation.ticket.value).claims.quotedAt).toBeGreaterThan(start + 100_000)

  await attestation.close()
  await attestation.close()
  expect(entry.shown).toEqual([])
  const before = asked.length
  await world.run('200s')
  expect(asked).toHaveLength(before)
})

it('fails when there is no first evidence, and shows nothing', async () => {
  const entry = board()
  const provider: QuoteProvider = { platform: 'tdx', quote: () => Promise.reject(new MosaikError('ERR_TEE_UNAVAILABLE', 'no guest')) }
  await expect(attest(entry, { provider })).rejects.toMatchObject({ code: 'ERR_TEE_UNAVAILABLE' })
  await expect(attest(entry, {} as never)).rejects.toMatchObject({ code: 'ERR_INVALID_OPTION' })
  expect(entry.shown).toEqual([])
})

it('keeps three tickets on a board that can add them, and gives up a quote that hangs', async () => {
  await using world = simWorld({ seed: 1 })
  const { provider: mock } = createMockTee({ now: world.clock.now() })
  let calls = 0
  const provider: QuoteProvider = { platform: 'tdx', quote: (data) => (++calls === 2 ? new Promise(() => {}) : mock.quote(data)) }
  const entry = board()
  entry.addTicket = (ticket) => void entry.shown.push(ticket)
  const attestation = await attest(entry, { provider, clock: world.clock, lifetime: '30m', logger: silentLogger })
  await world.run('12m')
  expect(entry.shown).toHaveLength(2)
  await world.run('33m')
  expect(entry.shown).toHaveLength(3)
  await attestation.close()
  expect(entry.shown).toEqual([])
})
