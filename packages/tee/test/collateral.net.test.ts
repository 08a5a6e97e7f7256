import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createMetrics, silentLogger } from '@mosaik/core'
import type { Logger } from '@mosaik/core'
import { simWorld } from '@mosaik/core/testing'
import { amdKds, createCollateralStore, intelPcs, verifySnpReport, verifyTdxQuote } from '@mosaik/tee'
import type { CollateralSource, Evidence, SnpCollateral, TdxCollateral } from '@mosaik/tee'
import { createMockTee } from '@mosaik/tee/testing'
import { describe, expect, it } from 'vitest'
import { kdsOf, pcsOf } from './support/services.ts'

const REPORT_DATA = new Uint8Array(64)

describe('the service', () => {
  it('of Intel answers for a type of machine, byte for byte', async () => {
    const tee = createMockTee()
    const evidence = await tee.provider.quote(REPORT_DATA)
    const collateral = tee.collateral.find(evidence) as TdxCollateral
    await using service = await pcsOf(() => collateral)
    const fetched = (await intelPcs({ url: `${service.url}/` }).fetch(evidence)) as TdxCollateral
    expect(fetched).toEqual(collateral)
    expect(service.asked.toSorted()).toEqual([
      '/sgx/certification/v4/pckcrl?ca=platform&encoding=der',
      '/sgx/certification/v4/rootcacrl',
      '/tdx/certification/v4/qe/identity',
      '/tdx/certification/v4/tcb?fmspc=00A06D080000',
    ])
    const policy = { measurements: 'any', roots: tee.roots } as const
    expect(verifyTdxQuote(evidence.report, { collateral: fetched, now: Date.now(), policy }).status).toBe('UpToDate')
  })

  it('of Intel is asked for the early firmware status only on request', async () => {
    const tee = createMockTee()
    const evidence = await tee.provider.quote(REPORT_DATA)
    await using service = await pcsOf(() => tee.collateral.find(evidence) as TdxCollateral)
    for (const update of ['standard', 'early'] as const) await intelPcs({ url: service.url, update }).fetch(evidence)
    expect(service.asked.filter((path) => path.includes('update')).toSorted()).toEqual([
      '/tdx/certification/v4/qe/identity?update=early',
      '/tdx/certification/v4/tcb?fmspc=00A06D080000&update=early',
    ])
    expect(() => intelPcs({ url: service.url, update: 'next' as never })).toThrow(/update is "next".*early/)
  })

  it('of AMD answers for a chip with its firmware', async () => {
    const tee = createMockTee({ platform: 'snp' })
    const evidence = await tee.provider.quote(REPORT_DATA)
    await using service = await kdsOf(() => tee.collateral.find(evidence) as Required<SnpCollateral>)
    const fetched = (await amdKds({ url: service.url }).fetch(evidence)) as SnpCollateral
    expect(service.asked.find((path) => path.includes('?'))).toMatch(
      /^\/vcek\/v1\/Milan\/[0-9a-f]{128}\?blSPL=4&teeSPL=1&snpSPL=24&ucodeSPL=219$/,
    )
    const policy = { measurements: 'any', roots: tee.roots } as const
    expect(verifySnpReport(evidence.report, { collateral: fetched, now: Date.now(), policy }).product).toBe('Milan')
  })

  it('is not asked for evidence that does not identify its machine', async () => {
    const [quote, report] = await Promise.all([
      createMockTee().provider.quote(REPORT_DATA),
      createMockTee({ platform: 'snp' }).provider.quote(REPORT_DATA),
    ])
    const damaged = Buffer.from(quote.report)
    damaged.write('-----BEGUN', damaged.indexOf('-----BEGIN'))
    const ofVlek = { platform: 'snp', report: report.report.with(0x48, 1 << 2) } as const
    await using service = await pcsOf(() => undefined)
    const { url } = service
    await expect(intelPcs({ url }).fetch({ platform: 'tdx', report: damaged })).rejects.toMatchObject({
      value: { reason: 'bad-certificate' },
    })
    await expect(amdKds({ url }).fetch(ofVlek)).rejects.toMatchObject({ value: { reason: 'no-collateral' } })
  })

  it('without the collateral causes ERR_UNREACHABLE, which names the service', async () => {
    const evidence = await createMockTee().provider.quote(REPORT_DATA)
    await using service = await pcsOf(() => undefined)
    const message = expect.stringMatching(/^http:\/\/127\.0\.0\.1:\d+\/.* returned status 404$/) as string
    await expect(intelPcs({ url: service.url }).fetch(evidence)).rejects.toMatchObject({ code: 'ERR_UNREACHABLE', message })
  })
})

describe('a store', () => {
  const vendorAt = async (now: number) => {
    const tee = createMockTee({ now })
    const evidence = await tee.provider.quote(REPORT_DATA)
    const asked: number[] = []
    const state = { isDown: false }
    const sourceOn = (clock: { now(): number }): CollateralSource => ({
      platform: 'tdx',
      fetch: async () => {
        asked.push(clock.now() - now)
        if (state.isDown) throw new Error('the service sleeps')
        return { ...tee.collateral.find(evidence) } as TdxCollateral
      },
    })
    return { tee, evidence, asked, state, sourceOn }
  }
  const DAY = 86_400_000

  it('fetches once for many callers, refreshes after half of the validity, and keeps its entry if that fails', async () => {
    await using world = simWorld({ seed: 1 })
    const { clock } = world
    const { evidence, asked, state, sourceOn } = await vendorAt(clock.now())
    const metrics = createMetrics()
    const warnings: string[] = []
    const logger: Logger = { ...silentLogger, warn: (...words) => void warnings.push(words.join(' ')), forComponent: () => logger }
    await using store = await createCollateralStore({ sources: [sourceOn(clock)], clock, metrics, logger })
    expect(store.find(evidence)).toBeUndefined()
    const [one, two] = await Promise.all([store.fetch(evidence), store.fetch(evidence)])
    expect([asked, one === two, store.find(evidence) === one]).toEqual([[0], true, true])

    await world.run(14 * DAY)
    expect([store.find(evidence), asked.length]).toEqual([one, 1])
    state.isDown = true
    await world.run(DAY)
    expect(store.find(evidence)).toBe(one) // This call starts a fetch in the background.
    await world.run(0)
    expect(store.find(evidence)).toBe(one) // This call does not start another fetch so soon.
    await expect.poll(() => warnings).toHaveLength(1)
    expect(warnings[0]).toContain('the service sleeps')
    expect(asked).toHaveLength(2)
    expect(metrics.text()).toContain('mosaik_tee_collateral_fetches{result="failed"} 1')
  })

  it('makes no requests without sources, and reports that', async () => {
    const evidence = await createMockTee().provider.quote(REPORT_DATA)
    await using store = await createCollateralStore()
    expect(store.find(evidence)).toBeUndefined()
    await expect(store.fetch(evidence)).rejects.toMatchObject({
      code: 'ERR_UNREACHABLE',
      message: expect.stringContaining('no source is configured for tdx') as string,
    })
  })

  it('goes to another machine as a bundle, and over a restart in a directory', async () => {
    const room = await mkdtemp(join(tmpdir(), 'mosaik-tee-'))
    try {
      const { evidence, sourceOn } = await vendorAt(Date.now())
      const directory = join(room, 'collateral')
      const first = await createCollateralStore({ sources: [sourceOn({ now: Date.now })], directory })
      const collateral = await first.fetch(evidence)
      await first.close()
      expect(await readdir(directory)).toEqual(['collateral.bundle'])
      await using again = await createCollateralStore({ directory })
      await using elsewhere = await createCollateralStore({ bundle: first.export() })
      expect([again.find(evidence), elsewhere.find(evidence)]).toEqual([collateral, collateral])

      await writeFile(join(directory, 'collateral.bundle'), 'damaged')
      const warnings: unknown[] = []
      const logger: Logger = { ...silentLogger, warn: (...words) => void warnings.push(words), forComponent: () => logger }
      await using empty = await createCollateralStore({ directory, logger })
      expect([empty.find(evidence), warnings.length]).toEqual([undefined, 1])
      await expect(createCollateralStore({ bundle: Buffer.from('damaged') })).rejects.toMatchObject({ code: 'ERR_INVALID_OPTION' })
    } finally {
      await rm(room, { recursive: true, force: true })
    }
  })

  it('refreshes at once what had expired before a restart, and not what is invalid', async () => {
    const { evidence, asked, sourceOn } = await vendorAt(Date.now() - 40 * DAY)
    const clock = { now: Date.now, after: () => () => {} }
    await using old = await createCollateralStore({ sources: [sourceOn(clock)], logger: silentLogger })
    const collateral = (await old.fetch(evidence)) as TdxCollateral
    await using store = await createCollateralStore({ sources: [sourceOn(clock)], bundle: old.export(), logger: silentLogger })
    expect([store.find(evidence), asked.length]).toEqual([collateral, 2])
    const broken: CollateralSource = { platform: 'tdx', fetch: async () => ({ ...collateral, tcbInfo: '{}' }) }
    await using wrong = await createCollateralStore({ sources: [broken] })
    await expect(wrong.fetch(evidence)).rejects.toMatchObject({
      code: 'ERR_UNREACHABLE',
      message: expect.stringContaining('tcbInfo cannot be read') as string,
    })
    const report = await createMockTee({ platform: 'snp' }).provider.quote(REPORT_DATA)
    const other: CollateralSource = { platform: 'snp', fetch: async () => ({ key: new Uint8Array(3), chain: '' }) }
    await using keyless = await createCollateralStore({ sources: [other] })
    await expect(keyless.fetch(report)).rejects.toMatchObject({
      message: expect.stringContaining('key field is not a certificate') as string,
    })
  })

  it('cancels its fetches when it is closed', async () => {
    const evidence: Evidence = await createMockTee().provider.quote(REPORT_DATA)
    const hangs: CollateralSource = {
      platform: 'tdx',
      fetch: (_, { signal } = {}) =>
        new Promise((_resolve, reject) => signal?.addEventListener('abort', () => reject(signal.reason as Error))),
    }
    const store = await createCollateralStore({ sources: [hangs] })
    const fetching = store.fetch(evidence)
    await store.close()
    await expect(fetching).rejects.toMatchObject({ code: 'ERR_CLOSED' })
    await expect(store.fetch(evidence)).rejects.toMatchObject({ code: 'ERR_CLOSED' })
  })
})
