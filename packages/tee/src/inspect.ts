import { isSecured } from './logic/cca-lifecycle.ts'
import { isSnpDebug } from './logic/snp-guest-policy.ts'
import { isTdxDebug } from './logic/tdx-attributes.ts'
import { readCertificates } from './pki/certificate.ts'
import { sgxMachineOf } from './pki/extensions.ts'
import type { Inspection, Platform } from './types.ts'
import { readCcaToken } from './wire/cca-token.ts'
import { readSnpReport, SNP_REPORT_BYTES } from './wire/snp-report.ts'
import { readTdxQuote } from './wire/tdx-quote.ts'

/** First byte of a tagged CBOR value, with which a CCA token begins. */
const CBOR_TAG = 0xd9

/**
 * Reads evidence without verifying it, for logs and tools.
 *
 * Throws `ERR_ATTESTATION` whose value is a {@link TeeRefusal}: `malformed` or `unsupported`.
 */
export function inspectEvidence(report: Uint8Array): Inspection {
  const platform = platformOf(report)
  if (platform === 'snp') return inspectSnp(report)
  return platform === 'cca' ? inspectCca(report) : inspectTdx(report)
}

/**
 * Guesses the platform from the evidence's size and first byte. Anything other than an SNP report or a CCA token counts
 * as a TDX quote.
 */
function platformOf(report: Uint8Array): Platform {
  if (report.length === SNP_REPORT_BYTES) return 'snp'
  return report[0] === CBOR_TAG ? 'cca' : 'tdx'
}

function inspectTdx(report: Uint8Array): Inspection {
  const quote = readTdxQuote(report)
  const { measurements, reportData } = quote.report
  return {
    platform: 'tdx',
    version: quote.version,
    reportData: Uint8Array.from(reportData),
    debug: isTdxDebug(quote.report),
    measurements,
    fmspc: readCertificates(quote.certificates)
      ?.map(sgxMachineOf)
      .find((machine) => machine !== undefined)?.fmspc,
  }
}

function inspectSnp(report: Uint8Array): Inspection {
  const read = readSnpReport(report)
  const { version, reportData, measurements, tcb, product, vmpl } = read
  return { platform: 'snp', version, reportData: Uint8Array.from(reportData), debug: isSnpDebug(read), measurements, tcb, product, vmpl }
}

function inspectCca(report: Uint8Array): Inspection {
  const { version, platform, realm } = readCcaToken(report)
  const { instanceId, implementationId, lifecycle } = platform
  const reportData = Uint8Array.from(realm.challenge)
  return {
    platform: 'cca',
    version,
    reportData,
    debug: !isSecured(lifecycle),
    measurements: realm.measurements,
    instanceId,
    implementationId,
  }
}
