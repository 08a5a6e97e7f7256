import { InvalidArgumentError, list, Option } from '@mosaik/cli'
import type { ProgramCommand } from '@mosaik/cli'
import { MosaikError } from '@mosaik/node'
import { createCollateralStore, verifyCcaToken, verifySnpReport, verifyTdxQuote } from '@mosaik/tee'
import type { Collateral, Evidence, SnpCollateral, TdxCollateral } from '@mosaik/tee'
import { fileOperand, readBytes, readEvidence, readKey } from '../input.ts'
import { sourcesAt, urlFlag } from '../online.ts'
import { printFields } from '../table.ts'

interface VerifyOptions {
  readonly file: string
  readonly bundle?: string
  readonly online?: boolean
  readonly url?: string
  readonly expect: Readonly<Record<string, string>>
  readonly allow: readonly string[]
  readonly root?: string
  readonly key?: string
  readonly at?: number
}

export const verifyCommand: ProgramCommand<VerifyOptions> = {
  name: 'verify',
  description:
    'Verifies evidence up to the root certificate of the vendor. If it is refused, prints the reason to stderr and exits with 1.',
  isLocal: true,
  operands: [fileOperand()],
  flags: [
    new Option('--bundle <file>', "the vendor's collateral, as `collateral` writes it"),
    new Option('--online', 'fetch the collateral').conflicts('bundle'),
    urlFlag(),
    new Option('--expect <register=hex>', 'value that a register must have, repeatable').argParser(register).default({}, 'any guest'),
    new Option('--allow <what>', 'status or property to accept although it is refused by default, like OutOfDate, repeatable')
      .argParser(list)
      .default([], 'nothing'),
    new Option('--root <file>', "certificate (DER) trusted in place of the vendor's root"),
    new Option('--key <file>', "CCA: the platform's public key, PEM or JWK"),
    new Option('--at <time>', 'verify as if it were this time, like 2026-01-31T12:00:00Z').argParser(parseTime).default(undefined, 'now'),
  ],
  async main({ options, signal, output }) {
    const { evidence, collateral } = await readEvidence(options.file)
    const found = evidence.platform === 'cca' ? undefined : await collateralFor(evidence, options, signal)
    printFields(output, 'verified', { ...(await verifyEvidence(evidence, found ?? collateral, options)) })
  },
}

async function collateralFor(
  evidence: Evidence,
  { bundle, online, url }: VerifyOptions,
  signal: AbortSignal,
): Promise<Collateral | undefined> {
  const sources = online === true ? sourcesAt(url) : []
  const logger = { debug() {}, info() {}, warn() {}, error() {} } // the verdict has the collateral's expiry, and follows `--at`
  await using store = await createCollateralStore({ sources, logger, ...(bundle !== undefined && { bundle: await readBytes(bundle) }) })
  return online === true ? await store.fetch(evidence, { signal }) : store.find(evidence)
}

/**
 * Verifies attestation evidence with the verifier of its platform (TDX, SNP or CCA). The verifier also validates the
 * options. It rejects any `--expect` or `--allow` value meant for another platform.
 */
async function verifyEvidence({ platform, report }: Evidence, collateral: Collateral | undefined, options: VerifyOptions): Promise<object> {
  const now = options.at ?? Date.now()
  const policy = {
    measurements: Object.keys(options.expect).length === 0 ? ('any' as const) : options.expect,
    allow: options.allow as never,
    ...(options.root !== undefined && { roots: [await readBytes(options.root)] }),
  }
  if (platform === 'tdx') return verifyTdxQuote(report, { collateral: collateral as TdxCollateral | undefined, now, policy })
  if (platform === 'snp') return verifySnpReport(report, { collateral: collateral as SnpCollateral | undefined, now, policy })
  if (options.key === undefined)
    throw new MosaikError('ERR_INVALID_OPTION', "the CCA token cannot be verified without the platform's public key; set --key")
  const keys = [{ key: await readKey(options.key) }]
  return verifyCcaToken(report, { policy: { ...policy, keys } })
}

function register(text: string, others: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  const [, name, value] = /^(\w+)=([0-9a-f]+)$/i.exec(text) ?? []
  if (name === undefined || value === undefined) throw new InvalidArgumentError('Pass a register and its value, like mrtd=91eb….')
  return { ...others, [name]: value }
}

function parseTime(text: string): number {
  const time = Date.parse(text)
  if (Number.isNaN(time)) throw new InvalidArgumentError('Pass a time like 2026-01-31T12:00:00Z.')
  return time
}
