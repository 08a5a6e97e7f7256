import { MosaikError, type WaitOptions } from '@mosaik/core'
import { check } from '@mosaik/core/internal'
import { checkNames } from '../logic/options.ts'
import { tdxMachineType } from '../pki/collateral-key.ts'
import type { CollateralSource, Evidence, TdxCollateral } from '../types.ts'
import { Service, SERVICE_OPTIONS } from './service.ts'
import type { Document, ServiceOptions } from './service.ts'

export interface IntelPcsOptions extends ServiceOptions {
  /** URL of a caching service (PCCS). Default: Intel's service. */
  readonly url?: string
  /**
   * Fallback URL for the revocation list of Intel's root CA. It is used if the service at `url` does not provide that
   * list. Default: Intel's URL if `url` is not set, and otherwise none.
   */
  readonly rootCrlUrl?: string
  /**
   * Which firmware status to ask for. `'early'` has an advisory from about the day of its disclosure, and `'standard'`
   * only after Intel's grace period. Use `'early'` to check hosts, and keep it out of the stores of validators and
   * `attest`. Default 'standard'.
   */
  readonly update?: 'standard' | 'early'
}

const INTEL = 'https://api.trustedservices.intel.com'
const INTEL_ROOT_CRL = 'https://certificates.trustedservices.intel.com/IntelSGXRootCA.der'
const DER_SEQUENCE = 0x30

/**
 * Creates a source that fetches collateral from Intel's Provisioning Certification Service, or from a cache of it.
 * Requests contain the host type, not the host's identity.
 */
export function intelPcs(options: IntelPcsOptions = {}): CollateralSource {
  checkNames('options', options, ['url', 'rootCrlUrl', 'update', ...SERVICE_OPTIONS])
  const url = check.text('url', options.url, { default: INTEL }).replace(/\/$/, '')
  const rootCrlUrl = options.rootCrlUrl ?? (options.url === undefined ? INTEL_ROOT_CRL : `${url}/sgx/certification/v4/rootcacrl`)
  const isEarly = check.oneOf('update', options.update, ['standard', 'early'], { default: 'standard' }) === 'early'
  const service = new Service(options)
  return {
    platform: 'tdx',
    fetch: async ({ report }: Evidence, { signal }: WaitOptions = {}): Promise<TdxCollateral> => {
      const { fmspc, ca } = tdxMachineType(report)
      const [tcbInfo, identity, pckCrl, rootCrl] = await Promise.all([
        service.get(`${url}/tdx/certification/v4/tcb?fmspc=${fmspc.toUpperCase()}${isEarly ? '&update=early' : ''}`, signal),
        service.get(`${url}/tdx/certification/v4/qe/identity${isEarly ? '?update=early' : ''}`, signal),
        service.get(`${url}/sgx/certification/v4/pckcrl?ca=${ca}&encoding=der`, signal),
        service.get(rootCrlUrl, signal),
      ])
      return {
        tcbInfo: textOf(tcbInfo),
        tcbInfoChain: chainOf(tcbInfo, 'TCB-Info-Issuer-Chain'),
        qeIdentity: textOf(identity),
        qeIdentityChain: chainOf(identity, 'SGX-Enclave-Identity-Issuer-Chain'),
        pckCrl: listOf(pckCrl),
        pckCrlChain: chainOf(pckCrl, 'SGX-PCK-CRL-Issuer-Chain'),
        rootCrl: listOf(rootCrl),
      }
    },
  }
}

function textOf({ body }: Document): string {
  return Buffer.from(body).toString()
}

/** Returns the certificate chain in a response header, where it is percent-encoded PEM. */
function chainOf(answer: Document, name: string): string {
  const value = answer.header(name)
  try {
    if (value !== undefined) return decodeURIComponent(value)
  } catch {
    // A header that cannot be decoded is treated as missing.
  }
  throw new MosaikError('ERR_UNREACHABLE', `${answer.url} returned no certificates in the header ${name}`)
}

/** Returns the revocation list in a response as DER. Caching services send it as hex. */
function listOf(answer: Document): Uint8Array {
  return answer.body[0] === DER_SEQUENCE && answer.body[1] !== DER_SEQUENCE
    ? new Uint8Array(answer.body)
    : Uint8Array.from(Buffer.from(textOf(answer).trim(), 'hex'))
}
