import { createHash } from 'node:crypto'
import { zstdCompressSync } from 'node:zlib'
import { canonical, createMetrics, generateSecretKey, peerIdOf, randomId, uniqueId } from '@mosaik/core'
import type { Ticket, TicketHolder } from '@mosaik/core'
import { readTeeTicket, teeValidator } from '@mosaik/tee'
import { createTeeTicket, reportDataOf, TEE_CLASS } from '../src/ticket.ts'
import type { Evidence, TeeClaims, TeeValidatorOptions } from '@mosaik/tee'
import { createMockTee } from '@mosaik/tee/testing'
import { describe, expect, it } from 'vitest'
import { refusalOf, vector } from './vectors.ts'

const NOW = Date.parse('2026-06-01T00:00:00Z')
const MINUTE = 60_000
const HOUR = 60 * MINUTE
const DAY = 24 * HOUR
const RTMR1 = 'ab'.repeat(48)

const tee = createMockTee({ now: NOW, measurements: { rtmr1: RTMR1 } })
const holder: TicketHolder = { peerId: peerIdOf(generateSecretKey()), networkId: uniqueId('tickets'), now: NOW }
const policy = { measurements: { rtmr1: RTMR1 }, roots: tee.roots }
const claims: TeeClaims = { peerId: holder.peerId, networkId: holder.networkId, quotedAt: NOW - MINUTE, expiresAt: NOW + 12 * HOUR }

const quote = (about: TeeClaims): Promise<Evidence> => tee.provider.quote(reportDataOf(about))
const ticketFor = async (changes: Partial<TeeClaims> = {}): Promise<Ticket> => {
  const changed = { ...claims, ...changes }
  return createTeeTicket(changed, await quote(changed))
}
const validator = (options: Partial<TeeValidatorOptions> = {}) => teeValidator({ tdx: policy, collateral: tee.collateral, ...options })

describe('report data', () => {
  it('equals the sha512sum of five lines', () => {
    const lines = `mosaik.tee.ticket.v1\n${claims.peerId}\n${claims.networkId}\n${claims.quotedAt}\n${claims.expiresAt}\n`
    expect(Buffer.from(reportDataOf(claims)).toString('hex')).toBe(createHash('sha512').update(lines).digest('hex'))
  })

  it.each([{ peerId: 'me' }, { networkId: 'net' }, { quotedAt: 0.5 }, { expiresAt: -1 }])('rejects claims like %j', (changes) => {
    expect(() => reportDataOf({ ...claims, ...changes } as TeeClaims)).toThrow(expect.objectContaining({ code: 'ERR_INVALID_OPTION' }))
  })
})

describe('a ticket', () => {
  it('holds claims, evidence and collateral', async () => {
    const evidence = await quote(claims)
    const collateral = tee.collateral.find(evidence)
    const ticket = createTeeTicket(claims, evidence, collateral)
    expect(ticket.class).toBe(TEE_CLASS)
    expect(readTeeTicket(ticket)).toEqual({ claims, evidence, collateral })
    expect(readTeeTicket(createTeeTicket(claims, evidence).data)).toEqual({ claims, evidence })
  })

  it('loses the zeros behind a quote, and fits into an entry', () => {
    const report = vector('tdx/fb-dcap-v4-uptodate.quote')
    const { data } = createTeeTicket(claims, { platform: 'tdx', report })
    expect(readTeeTicket(data).evidence.report).toEqual(report.subarray(0, report.findLastIndex((byte) => byte !== 0) + 1))
    expect(data.length).toBeLessThan(5_000)
  })

  const content = (...changes: readonly [number, unknown][]): Uint8Array => {
    const fields = [claims.peerId, claims.networkId, 1, 2, 'tdx', new Uint8Array(3), [], null]
    for (const [i, value] of changes) fields[i] = value as never
    return zstdCompressSync(canonical(fields))
  }

  it.each<[string, string, Uint8Array]>([
    ['text', 'malformed', Buffer.from('a ticket')],
    ['nothing', 'malformed', new Uint8Array()],
    ['bytes behind the content', 'malformed', Buffer.concat([content(), Uint8Array.of(0)])],
    ['a gigabyte of zeros', 'malformed', zstdCompressSync(Buffer.alloc(2 ** 28))],
    ['another list', 'malformed', zstdCompressSync(canonical([1]))],
    ['no peer', 'malformed', content([0, 'me'])],
    ['no network', 'malformed', content([1, 'net'])],
    ['half a millisecond', 'malformed', content([2, 0.5])],
    ['no platform', 'malformed', content([4, 1])],
    ['another platform', 'unsupported', content([4, 'sgx'])],
    ['no evidence', 'malformed', content([5, 'quote'])],
    ['too many certificates', 'malformed', content([6, Array.from({ length: 9 }, () => new Uint8Array())])],
    ['other collateral', 'malformed', content([7, { tcbInfo: 1 }])],
  ])('is not %s', (_, reason, data) => {
    expect(refusalOf(() => readTeeTicket(data))).toMatchObject({ reason })
    expect(() => validator().validate(data, holder)).toThrow(
      expect.objectContaining({ code: 'ERR_INVALID_TICKET', value: expect.objectContaining({ reason }) }),
    )
  })
})

describe('a validator', () => {
  it('accepts a ticket until the earliest expiry', async () => {
    const ends = async (changes: Partial<TeeClaims>, options: Partial<TeeValidatorOptions> = {}): Promise<number> =>
      Number(validator({ recheck: 40 * DAY, ...options }).validate((await ticketFor(changes)).data, holder)) - NOW
    expect(await ends({})).toBe(12 * HOUR)
    expect(await ends({}, { maxAge: '5m' })).toBe(4 * MINUTE + 1)
    expect(await ends({}, { recheck: '1s' })).toBe(1000)
    expect(await ends({ expiresAt: NOW + 40 * DAY }, { maxAge: 50 * DAY, maxLifetime: 50 * DAY })).toBe(29 * DAY)
    expect(validator().validate((await ticketFor()).data, holder)).toBe(NOW + HOUR)
  })

  it.each<[reason: string, Partial<TeeClaims>, Partial<TeeValidatorOptions>]>([
    ['wrong-peer', { peerId: peerIdOf(generateSecretKey()) }, {}],
    ['wrong-network', { networkId: randomId() }, {}],
    ['quoted-in-future', { quotedAt: NOW + 31_000 }, {}],
    ['quoted-in-future', { quotedAt: NOW + 1000 }, { leeway: 0 }],
    ['too-old', { quotedAt: NOW - DAY - 1 }, { maxLifetime: 3 * DAY }],
    ['too-old', {}, { notBefore: claims.quotedAt + 1 }],
    ['lifetime-too-long', { expiresAt: NOW + DAY }, {}],
    ['expired', { expiresAt: NOW }, {}],
    ['wrong-measurement', {}, { tdx: { ...policy, measurements: { rtmr1: '00'.repeat(48) } } }],
    ['untrusted-root', {}, { tdx: { measurements: 'any' } }],
  ])('refuses: %s', async (reason, changes, options) => {
    const ticket = await ticketFor(changes)
    expect(refusalOf(() => validator(options).validate(ticket.data, holder))).toEqual({ platform: 'tdx', reason })
  })

  it('refuses evidence that was made for somebody else, counted and with ERR_INVALID_TICKET', async () => {
    const metrics = createMetrics()
    const { data } = createTeeTicket(claims, await quote({ ...claims, quotedAt: claims.quotedAt + 1 }))
    expect(() => validator({ metrics }).validate(data, holder)).toThrow(
      expect.objectContaining({ code: 'ERR_INVALID_TICKET', value: { platform: 'tdx', reason: 'wrong-report-data' } }),
    )
    expect(metrics.text()).toContain('mosaik_tee_refusals{reason="wrong-report-data"} 1')
  })

  it('accepts what one of several policies accepts, and reports the first refusal', async () => {
    const { data } = await ticketFor()
    const other = { ...policy, measurements: { mrtd: '11'.repeat(48) } }
    expect(validator({ tdx: [other, policy] }).validate(data, holder)).toBe(NOW + HOUR)
    expect(refusalOf(() => validator({ tdx: [other, { measurements: 'any' }] }).validate(data, holder))).toMatchObject({
      reason: 'wrong-measurement',
    })
  })
})

describe('of two collaterals', () => {
  it('the newer is used: a revocation cannot be hidden, and a verifier without any uses that in the ticket', async () => {
    const guest = createMockTee({ now: NOW, vendor: tee.vendor })
    const evidence = await guest.provider.quote(reportDataOf(claims))
    const old = guest.collateral.find(evidence)
    const [bare, bringing] = [createTeeTicket(claims, evidence), createTeeTicket(claims, evidence, old)]
    const any = { measurements: 'any', roots: tee.roots } as const
    const closed = teeValidator({ tdx: any })
    expect(refusalOf(() => closed.validate(bare.data, holder))).toMatchObject({ reason: 'no-collateral' })
    expect(closed.validate(bringing.data, holder)).toBe(NOW + HOUR)
    guest.revoke()
    const knowing = teeValidator({ tdx: any, collateral: guest.collateral })
    expect(refusalOf(() => knowing.validate(bringing.data, holder))).toMatchObject({ reason: 'revoked' })
    const behind = teeValidator({ tdx: any, collateral: { find: () => old } })
    const told = createTeeTicket(claims, evidence, guest.collateral.find(evidence))
    expect(refusalOf(() => behind.validate(told.data, holder))).toMatchObject({ reason: 'revoked' })
  })
})

describe('the signature of a validator', () => {
  const [a, b] = ['aa'.repeat(48), 'bb'.repeat(48)]
  const signatureOf = (options: TeeValidatorOptions) => teeValidator(options).signature

  it('is the same for equal policies, however they are written', () => {
    const one = signatureOf({ tdx: { measurements: [{ mrtd: a }, { mrtd: b }], allow: ['debug', 'OutOfDate'] }, maxAge: '60m' })
    const same = { measurements: [{ mrtd: b }, { mrtd: a.toUpperCase() }], allow: ['OutOfDate', 'debug', 'debug'] } as const
    expect(signatureOf({ tdx: [same, same], maxAge: HOUR, collateral: tee.collateral, metrics: createMetrics() })).toBe(one)
  })

  it('changes with every option', () => {
    const tdx = { measurements: { mrtd: a } }
    const all: TeeValidatorOptions[] = [
      { tdx },
      { tdx: { measurements: 'any' } },
      { tdx: { measurements: { rtmr0: a } } },
      { tdx: { ...tdx, allow: ['debug'] } },
      { tdx: { ...tdx, advisories: [] } },
      { tdx: { ...tdx, minEvaluation: 0 } },
      { tdx: { ...tdx, roots: tee.roots } },
      { tdx: [tdx, { measurements: { mrtd: b } }] },
      { tdx, maxAge: 1 },
      { tdx, maxLifetime: 1 },
      { tdx, notBefore: 0 },
      { tdx, leeway: 1 },
      { tdx, recheck: 1000 },
    ]
    expect(new Set(all.map(signatureOf)).size).toBe(all.length)
  })

  it.each<[string, unknown]>([
    ['teeValidator needs a policy', {}],
    ['options has no option "tpx"', { tpx: [] }],
    ['roots[0] is not a certificate', { tdx: { measurements: 'any', roots: [new Uint8Array(1)] } }],
    ['leeway is "11m"', { tdx: policy, leeway: '11m' }],
    ['recheck is 0', { tdx: policy, recheck: 0 }],
    ['collateral lacks find()', { tdx: policy, collateral: {} }],
  ])('is not computed for invalid options: %s', (message, options) => {
    expect(() => teeValidator(options as TeeValidatorOptions)).toThrow(
      expect.objectContaining({ code: 'ERR_INVALID_OPTION', message: expect.stringContaining(message) }),
    )
  })
})
