import {
  createCollateralStore,
  inspectEvidence,
  replayEventLog,
  tsmProvider,
  verifyCcaToken,
  verifySnpReport,
  verifyTdxQuote,
} from '@mosaik/tee'
import { silentLogger } from '@mosaik/core'
import type { Collateral, CollateralSource } from '@mosaik/tee'
import { createMockTee } from '@mosaik/tee/testing'
import { describe, expect, it } from 'vitest'
import { fakeKernel } from './support/kernel.ts'
import { refusalOf, vector } from './vectors.ts'

const NOW = Date.UTC(2026, 0, 1)
const clock = { now: () => NOW, after: () => () => {} }

/** Asserts that `read` does not change its input, and that its result shares no memory with the input. */
function expectIndependent(bytes: Uint8Array, read: (bytes: Uint8Array) => unknown): void {
  const buffer = Buffer.from(bytes)
  const result = read(buffer)
  expect(buffer.equals(bytes)).toBe(true)
  buffer.fill(0xff)
  expect(result).toEqual(read(Uint8Array.from(bytes)))
}

function overwrite(collateral: Collateral): void {
  for (const part of Object.values(collateral)) if (part instanceof Uint8Array) part.fill(0)
}

describe.each([
  ['tdx', verifyTdxQuote],
  ['snp', verifySnpReport],
] as const)('for %s', (platform, verifyReport) => {
  async function setUp() {
    const tee = createMockTee({ platform, now: NOW })
    const evidence = await tee.provider.quote(new Uint8Array(64).fill(7))
    const verify = (report: Uint8Array, collateral: Collateral | undefined): unknown =>
      verifyReport(report, { collateral: collateral as never, now: NOW, policy: { measurements: 'any', roots: tee.roots } })
    return { tee, evidence, verify, collateral: structuredClone(tee.collateral.find(evidence)) as Collateral }
  }

  it('reading and verifying share no bytes with the report', async () => {
    const { evidence, verify, collateral } = await setUp()
    expectIndependent(evidence.report, inspectEvidence)
    expectIndependent(evidence.report, (report) => verify(report, collateral))
  })

  it('verification notices that the bytes of a revocation list have changed', async () => {
    const { evidence, verify, collateral } = await setUp()
    verify(evidence.report, collateral)
    ;('key' in collateral ? collateral.crl : collateral.pckCrl)?.fill(0)
    expect(refusalOf(() => verify(evidence.report, collateral))).toMatchObject({ reason: 'bad-crl' })
  })

  it('a store is not affected by changes to evidence, collateral and bundles', async () => {
    const { evidence, verify, collateral } = await setUp()
    const down: CollateralSource = { platform, fetch: () => Promise.reject(new Error('down')) }
    const vendor: CollateralSource = { platform, fetch: async ({ report }) => (inspectEvidence(report), collateral) }
    await using store = await createCollateralStore({ sources: [down, vendor], clock, logger: silentLogger })
    const report = Buffer.from(evidence.report)
    const fetching = store.fetch({ platform, report })
    report.fill(0)
    overwrite(await fetching)
    overwrite(store.find(evidence) as Collateral)

    const bundle = Buffer.from(store.export())
    const opening = createCollateralStore({ bundle, clock })
    bundle.fill(0)
    await using other = await opening
    for (const each of [store, other]) expect(verify(evidence.report, each.find(evidence))).toMatchObject({ platform })
  })
})

it('results share no bytes with a CCA token or an event log', () => {
  const keys = [{ key: Buffer.from(vector('cca/veraison-tf-rmm.platform-pub.pem')).toString() }]
  expectIndependent(vector('cca/veraison-tf-rmm.cbor'), (token) => verifyCcaToken(token, { policy: { measurements: 'any', keys } }))
  const log = Buffer.from(vector('eventlog/gcp-cos113.ccel'))
  expect(replayEventLog(log).events.some(({ data }) => data.buffer === log.buffer)).toBe(false)
})

it('the kernel gets the report data as it was at the call', async () => {
  const provider = await tsmProvider({ files: fakeKernel().files })
  const reportData = Buffer.alloc(64, 7)
  const quoting = provider.quote(reportData)
  reportData.fill(0)
  expect((await quoting).report).toEqual(new Uint8Array(64).fill(7))
})
