import { generateKeyPairSync, sign, verify } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { verifyTdxQuote } from '@mosaik/tee'
import type { TdxCollateral } from '@mosaik/tee'
import { median, short } from '../stats.ts'
import { progress } from '../table.ts'
import type { Bench } from '../table.ts'
import { goal } from './groups/goals.ts'

/** Sizes in bytes of the signed data that is checked for every quote: the quoting enclave's report, and the quote. */
const OF_QUOTE = [384, 632]
/** Sizes in bytes of the signed data in new collateral: TCB info, QE identity, and two revocation lists. */
const OF_COLLATERAL = [3_000, 600, 2_600, 200]

/** Warm-up time. V8 optimizes a function only after some thousand calls. */
const WARM_MS = 10_000
/** Number of consecutive calls of one contender. */
const TURN = 20

const VECTORS = new URL('../../../packages/tee/test/vectors/tdx/', import.meta.url)
/** A moment at which the collateral was valid. */
const NOW = Date.parse('2025-07-18T00:00:00Z')

export const attestation: Bench = {
  title: 'Attestation: TDX quotes',
  async run({ runs, ms }) {
    const quote = await readFile(new URL('phala-v4-uptodate.quote', VECTORS))
    const collateral = await readCollateral(new URL('phala-v4-uptodate.collateral.json', VECTORS))
    const judge = (given: TdxCollateral): void => void verifyTdxQuote(quote, { collateral: given, now: NOW })
    const contenders = [
      bareChecks(OF_QUOTE),
      () => judge(collateral),
      bareChecks([...OF_QUOTE, ...OF_COLLATERAL]),
      () => judge({ ...collateral }),
    ]
    ratesOf(contenders, WARM_MS)
    const all: number[][] = []
    for (let run = 1; run <= runs; run += 1) {
      all.push(ratesOf(contenders, ms))
      progress(`  ${run}/${runs}: ${all.at(-1)?.map(short).join('/s  ')}/s`)
    }
    const rates = contenders.map((_, at) => median(all.map((one) => one[at] ?? NaN)))
    const ratio = (bare: number): number => median(all.map((one) => (one[bare] ?? NaN) / (one[bare + 1] ?? NaN)))
    const [bare = NaN, known = NaN, bareFresh = NaN, fresh = NaN] = rates
    return {
      title: this.title,
      head: ['one process', 'per second of CPU'],
      rows: [
        [`${OF_QUOTE.length} signature checks of node:crypto, and nothing else`, short(bare)],
        ['a quote, with collateral that is already parsed', short(known)],
        [`${OF_QUOTE.length + OF_COLLATERAL.length} signature checks of node:crypto, and nothing else`, short(bareFresh)],
        ['a quote, with fresh collateral', short(fresh)],
      ],
      goals: [
        goal('less', 'time ÷ bare checks, collateral that is already parsed', ratio(0), [1.5]),
        goal('less', 'time ÷ bare checks, fresh collateral', ratio(2), [1.5]),
      ],
      note: "A real machine's quote with Intel's collateral, whose revocation list names 44 certificates. Certificates are the same each time, and checked once. Warm, in turns of 20 calls.",
    }
  },
}

async function readCollateral(file: URL): Promise<TdxCollateral> {
  const { pckCrl = '', rootCrl = '', ...texts } = JSON.parse(await readFile(file, 'utf8')) as Record<string, string>
  return { ...(texts as unknown as TdxCollateral), pckCrl: Buffer.from(pckCrl, 'hex'), rootCrl: Buffer.from(rootCrl, 'hex') }
}

/**
 * Returns a function that only verifies signatures over data of these sizes. A quote carries the key for its own
 * signature, so that key is parsed on every call.
 */
function bareChecks(sizes: readonly number[]): () => void {
  const checks = sizes.map((size, i) => {
    const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
    const signed = Buffer.alloc(size, 1)
    const signature = sign('sha256', signed, { key: privateKey, dsaEncoding: 'ieee-p1363' })
    const der = { key: publicKey.export({ type: 'spki', format: 'der' }), type: 'spki', format: 'der' } as const
    return { signed, signature, key: i === OF_QUOTE.length - 1 ? der : { key: publicKey } }
  })
  return () => {
    for (const { signed, signature, key } of checks) verify('sha256', signed, { ...key, dsaEncoding: 'ieee-p1363' }, signature)
  }
}

/**
 * Returns each contender's calls per second of CPU time. The contenders alternate often, because a shared machine
 * changes its speed within a second.
 */
function ratesOf(contenders: readonly (() => void)[], ms: number): number[] {
  const tallies = contenders.map((work) => ({ work, micros: 0 }))
  let calls = 0
  for (const end = performance.now() + ms; performance.now() < end; calls += TURN) {
    for (const tally of tallies) {
      const before = process.cpuUsage()
      for (let i = 0; i < TURN; i++) tally.work()
      const { user, system } = process.cpuUsage(before)
      tally.micros += user + system
    }
  }
  return tallies.map(({ micros }) => (calls * 1e6) / micros)
}
