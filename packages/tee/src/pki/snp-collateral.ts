import { refuseSnp } from '../logic/refusal.ts'
import type { SnpCollateral } from '../types.ts'
import { readCertificate, readCertificates } from './certificate.ts'
import type { Certificate } from './certificate.ts'
import { readRevocationList } from './revocation.ts'
import type { RevocationList } from './revocation.ts'

/** Parsed `SnpCollateral`, combined with the certificates that came with a report. */
export interface ReadSnpCollateral {
  /** The certificates. The first one certifies the key that signs attestation reports. */
  readonly certificates: readonly Certificate[]
  readonly crl: RevocationList | undefined
}

const MAX_CRL_BYTES = 2 ** 20
const REPORT_KEY = /^SEV-V[CL]EK$/
/**
 * Cache of parsed revocation lists. `copy` holds the bytes as they were when parsed, to detect later changes by the
 * caller.
 */
const remembered = new WeakMap<Uint8Array, { readonly copy: Uint8Array; readonly list: RevocationList }>()

/**
 * Parses the collateral: the data from AMD that is needed to verify an attestation report. Returns all its certificates
 * and the newest revocation list.
 *
 * `withReport` holds further certificates, which came with the report itself.
 *
 * `signs` checks whether a key signed the report. It is used if the certificates include several report-signing keys,
 * which can happen when some of the collateral is for another chip.
 *
 * Throws a refusal if there is no report-signing key (`no-collateral`), or if a certificate or revocation list cannot
 * be parsed (`bad-collateral`, `bad-crl`).
 */
export function readSnpCollateral(
  given: readonly (SnpCollateral | undefined)[],
  withReport: readonly Uint8Array[] = [],
  signs: (key: Certificate) => boolean = () => true,
): ReadSnpCollateral {
  const all = given.filter((one) => one !== undefined)
  const certificates = [...all.map(({ key }) => key), ...withReport].map(
    (der) => readCertificate(der) ?? refuseSnp('bad-collateral', 'a certificate in the collateral or the evidence is not valid DER'),
  )
  const chains = all.flatMap(
    ({ chain }) => readCertificates(chain) ?? refuseSnp('bad-collateral', "the collateral's chain is not a list of PEM certificates"),
  )
  const keys = certificates.filter(({ name }) => REPORT_KEY.test(name))
  const key = keys.length > 1 ? (keys.find(signs) ?? keys[0]) : keys[0]
  if (key === undefined)
    return refuseSnp(
      'no-collateral',
      "no certificate for the platform's key is available; add a source or a bundle to the collateral store",
    )
  const authorities = [...certificates, ...chains].filter((one) => !REPORT_KEY.test(one.name))
  const lists = all.flatMap(({ crl }) => (crl === undefined ? [] : [listOf(crl)]))
  return { certificates: [key, ...authorities], crl: lists.toSorted((a, b) => b.thisUpdate - a.thisUpdate)[0] }
}

function listOf(der: Uint8Array): RevocationList {
  const known = remembered.get(der)
  if (known !== undefined && Buffer.compare(der, known.copy) === 0) return known.list
  try {
    if (der.length > MAX_CRL_BYTES) throw new Error(`the revocation list has ${der.length} bytes; the limit is ${MAX_CRL_BYTES}`)
    const list = readRevocationList(der)
    remembered.set(der, { copy: new Uint8Array(der), list })
    return list
  } catch (error) {
    return refuseSnp('bad-crl', `AMD's revocation list (crl) cannot be read: ${(error as Error).message}`)
  }
}
