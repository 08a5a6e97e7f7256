import { peerIdOf, secretKey, uniqueId } from '@mosaik/core'
import { ownPolicy, teeValidator, verifyCcaToken } from '@mosaik/tee'
import { createTeeTicket, reportDataOf } from '../src/ticket.ts'
import type { CcaPolicy, OwnPolicy, QuoteProvider } from '@mosaik/tee'
import { createMockTee } from '@mosaik/tee/testing'
import type { MockTee } from '@mosaik/tee/testing'
import { describe, expect, it } from 'vitest'
import { refusalOf, vector } from './vectors.ts'

const NOW = Date.UTC(2026, 0, 1)
const [A, B] = ['aa'.repeat(48), 'bb'.repeat(48)]

async function refusalFor(policy: OwnPolicy, { provider, collateral }: MockTee): Promise<unknown> {
  const claims = { peerId: peerIdOf(secretKey('peer')), networkId: uniqueId('own'), quotedAt: NOW, expiresAt: NOW + 1000 }
  const { data } = createTeeTicket(claims, await provider.quote(reportDataOf(claims)))
  return refusalOf(() => teeValidator({ ...policy, collateral }).validate(data, { ...claims, now: NOW }))
}

describe.each([
  { platform: 'tdx', program: ['mrtd', 'rtmr1', 'rtmr2'], other: 'rtmr0' },
  { platform: 'snp', program: ['measurement'], other: 'idKeyDigest' },
] as const)('for $platform', ({ platform, program, other }) => {
  const own = Object.fromEntries([...program, other].map((register) => [register, A]))
  const { provider, roots, vendor } = createMockTee({ platform, measurements: own, now: NOW })
  const peerWith = (register: string): MockTee => createMockTee({ platform, vendor, measurements: { ...own, [register]: B }, now: NOW })

  it('accepts the same program on another machine, and refuses any other program', async () => {
    const policy = await ownPolicy(provider, { roots })
    expect(await refusalFor(policy, peerWith(other))).toBeUndefined()
    for (const register of program) expect(await refusalFor(policy, peerWith(register))).toMatchObject({ reason: 'wrong-measurement' })
  })

  it("verifies a mock with the collateral of the vendor's other mocks", async () => {
    const [policy, verifier] = [await ownPolicy(provider, { roots }), peerWith(other)]
    for (const peer of [verifier, peerWith(other)])
      expect(await refusalFor(policy, { ...peer, collateral: verifier.collateral })).toBeUndefined()
  })

  it('gives the guests of one program the same signature, so that they form one group', async () => {
    const policies = await Promise.all([provider, peerWith(other).provider].map((each) => ownPolicy(each, { roots })))
    expect(new Set(policies.map((policy) => teeValidator(policy).signature)).size).toBe(1)
  })

  it('compares the registers that the caller names', async () => {
    const policy = await ownPolicy(provider, { roots, registers: [other] as never })
    expect(await refusalFor(policy, peerWith(other))).toMatchObject({ reason: 'wrong-measurement' })
  })

  it.each<[object, string]>([
    [{ registers: ['rim'] }, 'registers[0] is "rim"'],
    [{ registers: [] }, 'registers is empty'],
    [{ measurements: 'any' }, 'no option "measurements"'],
    [{ register: [other] }, 'no option "register"'],
  ])('refuses %j', async (options, message) => {
    await expect(ownPolicy(provider, options).then(teeValidator)).rejects.toThrow(message)
  })
})

it('takes the VMPL of an SNP guest', async () => {
  const { report } = await createMockTee({ platform: 'snp' }).provider.quote(new Uint8Array(64))
  const provider: QuoteProvider = { platform: 'snp', quote: async () => ({ platform: 'snp', report: report.with(0x30, 2) }) }
  expect((await ownPolicy(provider)).snp?.vmpl).toBe(2)
})

it('accepts the same realm for CCA', async () => {
  const report = vector('cca/veraison-tf-rmm.cbor')
  const keys = [{ key: Buffer.from(vector('cca/veraison-tf-rmm.platform-pub.pem')).toString() }]
  const { cca } = await ownPolicy({ platform: 'cca', quote: async () => ({ platform: 'cca', report }) }, { keys })
  const { rim, rem1, rem2 } = verifyCcaToken(report, { policy: cca as CcaPolicy }).measurements
  expect(cca?.measurements).toEqual({ rim, rem1, rem2 })
})
