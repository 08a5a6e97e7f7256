import type { WaitOptions } from '@mosaik/core'
import { check } from '@mosaik/core/internal'
import { checkNames } from '../logic/options.ts'
import { refuseSnp } from '../logic/refusal.ts'
import { readCertificate } from '../pki/certificate.ts'
import { snpChipType } from '../pki/collateral-key.ts'
import type { SnpChipType } from '../pki/collateral-key.ts'
import type { CollateralSource, Evidence, SnpCollateral } from '../types.ts'
import { Service, SERVICE_OPTIONS } from './service.ts'
import type { ServiceOptions } from './service.ts'

export interface AmdKdsOptions extends ServiceOptions {
  /** URL of the service. Default: AMD's. */
  readonly url?: string
}

const AMD = 'https://kdsintf.amd.com'

/**
 * Creates a source that fetches collateral (certificates and revocation lists) from AMD's Key Distribution Service.
 * Requests reveal the chip id to the service.
 *
 * Some reports are signed by a cloud provider's key (VLEK) instead of the chip's own key. The service does not provide
 * VLEK certificates, so the evidence must then include that certificate.
 */
export function amdKds(options: AmdKdsOptions = {}): CollateralSource {
  checkNames('options', options, ['url', ...SERVICE_OPTIONS])
  const url = check.text('url', options.url, { default: AMD }).replace(/\/$/, '')
  const service = new Service(options)
  return {
    platform: 'snp',
    fetch: async ({ report, certificates = [] }: Evidence, { signal }: WaitOptions = {}): Promise<SnpCollateral> => {
      const chip = snpChipType(report)
      const below = `${url}/${chip.signer}/v1/${chip.product}`
      const [key, chain, crl] = await Promise.all([
        chip.signer === 'vcek'
          ? service.get(`${below}/${chip.chipId}?${versionsOf(chip)}`, signal).then(({ body }) => new Uint8Array(body))
          : vlekOf(certificates),
        service.get(`${below}/cert_chain`, signal),
        service.get(`${below}/crl`, signal),
      ])
      return { key, chain: Buffer.from(chain.body).toString(), crl: new Uint8Array(crl.body) }
    },
  }
}

function versionsOf({ tcb }: SnpChipType): string {
  const { bootloader, tee, snp, microcode, fmc } = tcb
  const versions = `blSPL=${bootloader}&teeSPL=${tee}&snpSPL=${snp}&ucodeSPL=${microcode}`
  return fmc === undefined ? versions : `fmcSPL=${fmc}&${versions}`
}

function vlekOf(certificates: readonly Uint8Array[]): Uint8Array {
  const key = certificates.find((der) => readCertificate(der)?.name === 'SEV-VLEK')
  return new Uint8Array(key ?? refuseSnp('no-collateral', 'the report is signed by a VLEK, but came without its certificate'))
}
