import { refuseTdx } from '../logic/refusal.ts'
import type { TdxCollateral, TeeRefusalReason } from '../types.ts'
import { copyOfCollateral, isUnchanged } from '../wire/copies.ts'
import { readEnclaveIdentity, readTcbInfo } from '../wire/signed-json.ts'
import type { EnclaveIdentity, SignedJson, TcbInfo } from '../wire/signed-json.ts'
import { readCertificates } from './certificate.ts'
import type { Certificate } from './certificate.ts'
import { readRevocationList } from './revocation.ts'
import type { RevocationList } from './revocation.ts'

/** A signed JSON document with its signer's certificates. Neither has been verified yet. */
export interface Attributed<T> extends SignedJson<T> {
  readonly chain: readonly Certificate[]
}

/** Parsed `TdxCollateral`. */
export interface ReadTdxCollateral {
  readonly tcbInfo: Attributed<TcbInfo>
  readonly enclaveIdentity: Attributed<EnclaveIdentity>
  readonly pckCrl: RevocationList
  readonly rootCrl: RevocationList
}

const PARTS = ['tcbInfo', 'tcbInfoChain', 'qeIdentity', 'qeIdentityChain', 'pckCrl', 'rootCrl'] as const satisfies (keyof TdxCollateral)[]
const MAX_CHARACTERS = 2 ** 20

/**
 * Cache of parsed collateral (Intel's certificates and lists for verifying a quote). It exists because parsing the
 * collateral takes longer than verifying a quote.
 *
 * The key is the caller's collateral object, and `read` is its parsed form. `copy` is a copy of that object from the
 * time of parsing. Comparing the two shows whether the caller has modified the object since.
 */
const remembered = new WeakMap<TdxCollateral, { readonly copy: TdxCollateral; readonly read: ReadTdxCollateral }>()

/**
 * Combines several sets of collateral (Intel's signed documents and revocation lists) into one. It takes the newest
 * version of each document, so that an old version cannot hide a revocation.
 *
 * Throws a refusal with the reason `no-collateral` if no collateral is given. The reason is `bad-collateral` or
 * `bad-crl` if a document cannot be parsed.
 */
export function newestTdxCollateral(given: readonly (TdxCollateral | undefined)[]): ReadTdxCollateral {
  const [first, ...others] = given.filter((one) => one !== undefined).map(readTdxCollateral)
  if (first === undefined)
    return refuseTdx('no-collateral', 'no collateral for this host; add a source or a bundle to the collateral store')
  return others.reduce(newest, first)
}

function newest(a: ReadTdxCollateral, b: ReadTdxCollateral): ReadTdxCollateral {
  return {
    tcbInfo: a.tcbInfo.value.issued >= b.tcbInfo.value.issued ? a.tcbInfo : b.tcbInfo,
    enclaveIdentity: a.enclaveIdentity.value.issued >= b.enclaveIdentity.value.issued ? a.enclaveIdentity : b.enclaveIdentity,
    pckCrl: a.pckCrl.thisUpdate >= b.pckCrl.thisUpdate ? a.pckCrl : b.pckCrl,
    rootCrl: a.rootCrl.thisUpdate >= b.rootCrl.thisUpdate ? a.rootCrl : b.rootCrl,
  }
}

function readTdxCollateral(collateral: TdxCollateral): ReadTdxCollateral {
  const known = remembered.get(collateral)
  if (known !== undefined && isUnchanged(collateral, known.copy)) return known.read
  for (const part of PARTS) {
    const length = collateral[part]?.length ?? 0
    if (length === 0) refuseTdx('no-collateral', `the collateral's ${part} is missing`)
    if (length > MAX_CHARACTERS)
      refuseTdx('bad-collateral', `the collateral's ${part} has a length of ${length}; the limit is ${MAX_CHARACTERS}`)
  }
  const read = {
    tcbInfo: {
      ...orRefuse('bad-collateral', 'tcbInfo', () => readTcbInfo(collateral.tcbInfo)),
      chain: chainOf(collateral, 'tcbInfoChain'),
    },
    enclaveIdentity: {
      ...orRefuse('bad-collateral', 'qeIdentity', () => readEnclaveIdentity(collateral.qeIdentity)),
      chain: chainOf(collateral, 'qeIdentityChain'),
    },
    pckCrl: orRefuse('bad-crl', 'pckCrl', () => readRevocationList(collateral.pckCrl)),
    rootCrl: orRefuse('bad-crl', 'rootCrl', () => readRevocationList(collateral.rootCrl)),
  }
  remembered.set(collateral, { copy: copyOfCollateral(collateral), read })
  return read
}

function chainOf(collateral: TdxCollateral, part: 'tcbInfoChain' | 'qeIdentityChain'): readonly Certificate[] {
  return readCertificates(collateral[part]) ?? refuseTdx('bad-collateral', `the collateral's ${part} is not a chain of PEM certificates`)
}

function orRefuse<T>(reason: TeeRefusalReason, part: string, read: () => T): T {
  try {
    return read()
  } catch (error) {
    return refuseTdx(reason, `the collateral's ${part} cannot be read: ${(error as Error).message}`)
  }
}
