import { Option } from '@mosaik/cli'
import { amdKds, intelPcs } from '@mosaik/tee'
import type { CollateralSource } from '@mosaik/tee'

/**
 * Returns the `--url` flag shared by all commands that fetch collateral (certificates and revocation lists) from a
 * hardware vendor.
 */
export function urlFlag(): Option {
  return new Option('--url <url>', "service to ask in place of the vendor's, like a PCCS")
}

export function sourcesAt(url: string | undefined): readonly CollateralSource[] {
  const at = url === undefined ? {} : { url }
  return [intelPcs(at), amdKds(at)]
}
