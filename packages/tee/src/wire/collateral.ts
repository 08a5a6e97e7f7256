import { canonical, type CanonicalValue, decodeCanonical, MosaikError } from '@mosaik/core'
import type { Collateral, SnpCollateral, TdxCollateral } from '../types.ts'

const TDX: Readonly<Record<keyof TdxCollateral, Kind>> = {
  tcbInfo: 'text',
  tcbInfoChain: 'text',
  qeIdentity: 'text',
  qeIdentityChain: 'text',
  pckCrl: 'bytes',
  pckCrlChain: 'text',
  rootCrl: 'bytes',
}
const SNP: Readonly<Record<keyof SnpCollateral, Kind>> = { key: 'bytes', chain: 'text', crl: 'bytes or nothing' }

type Kind = 'text' | 'bytes' | 'bytes or nothing'

/** Converts collateral into a value that can be encoded as canonical CBOR, omitting any unknown fields. */
export function collateralValue(collateral: Collateral): CanonicalValue {
  const names = Object.keys('tcbInfo' in collateral ? TDX : SNP)
  const fields = collateral as unknown as Readonly<Record<string, CanonicalValue | undefined>>
  return Object.fromEntries(names.flatMap((name) => (fields[name] === undefined ? [] : [[name, fields[name]]])))
}

/**
 * Converts a value decoded from canonical CBOR back into collateral. Returns undefined if the value has the wrong
 * shape.
 */
export function collateralFrom(value: CanonicalValue | undefined): Collateral | undefined {
  if (typeof value !== 'object' || value === null) return undefined
  const fields = new Map<string, unknown>(Object.entries(value))
  const isAll = (kinds: Readonly<Record<string, Kind>>): boolean =>
    Object.entries(kinds).every(([name, kind]) => isOf(kind, fields.get(name)))
  return isAll(TDX) || isAll(SNP) ? (value as unknown as Collateral) : undefined
}

function isOf(kind: Kind, value: unknown): boolean {
  if (kind === 'text') return typeof value === 'string'
  return value instanceof Uint8Array || (kind === 'bytes or nothing' && value === undefined)
}

/** Collateral by machine type. */
export type Bundle = ReadonlyMap<string, Collateral>

const FORMAT = 'mosaik.tee.bundle.v1'

/**
 * Encodes a bundle as one file for machines without a network: canonical CBOR `[format, {machine type: collateral}]`.
 */
export function writeBundle(bundle: Bundle): Uint8Array {
  return canonical([FORMAT, Object.fromEntries(Array.from(bundle, ([key, collateral]) => [key, collateralValue(collateral)]))])
}

/**
 * Decodes a file written by `writeBundle`, which holds the vendor's certificates and revocation lists for each machine
 * type. Throws `ERR_INVALID_OPTION` if the file is invalid.
 */
export function readBundle(bytes: Uint8Array): Bundle {
  try {
    const [format, entries] = decodeCanonical(bytes) as [unknown, Record<string, never>]
    if (format !== FORMAT) throw new Error(`the bundle's format is ${JSON.stringify(format)}, which is not supported`)
    return new Map(
      Object.entries(entries).map(([key, value]) => {
        const collateral = collateralFrom(value)
        if (collateral === undefined) throw new Error(`the bundle's entry ${JSON.stringify(key)} is not valid collateral`)
        return [key, collateral]
      }),
    )
  } catch (cause) {
    throw new MosaikError(
      'ERR_INVALID_OPTION',
      `bundle cannot be read: ${(cause as Error).message}; pass a file that a collateral store's export() has written`,
      { cause },
    )
  }
}
