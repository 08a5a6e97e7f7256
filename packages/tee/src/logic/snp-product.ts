import type { SnpTcb } from '../types.ts'

/** The AMD processor generations whose root certificates are built in. */
export type SnpProduct = 'Milan' | 'Genoa' | 'Turin'

export const PRODUCTS: readonly SnpProduct[] = ['Milan', 'Genoa', 'Turin']

/** Returns the processor generation for a CPUID family and model, or undefined if it is unknown. */
export function productOf(family: number, model: number): SnpProduct | undefined {
  if (family === 0x19) {
    if (model <= 0x0f) return 'Milan'
    return (model >= 0x10 && model <= 0x1f) || (model >= 0xa0 && model <= 0xaf) ? 'Genoa' : undefined
  }
  return family === 0x1a && model <= 0x1f ? 'Turin' : undefined
}

/**
 * Unpacks the security version numbers of the firmware components from their 8 bytes in an SNP report. Turin processors
 * use a different layout from earlier ones.
 */
export function tcbOf([a = 0, b = 0, c = 0, d = 0, , , snp = 0, microcode = 0]: Uint8Array, product: SnpProduct | undefined): SnpTcb {
  if (product === 'Turin') return { fmc: a, bootloader: b, tee: c, snp: d, microcode }
  return { bootloader: a, tee: b, snp, microcode }
}

export function sameTcb(a: SnpTcb, b: SnpTcb): boolean {
  return a.bootloader === b.bootloader && a.tee === b.tee && a.snp === b.snp && a.microcode === b.microcode && a.fmc === b.fmc
}

export function tcbText(tcb: Partial<SnpTcb>): string {
  return Object.entries(tcb)
    .map(([name, version]) => `${name} ${version}`)
    .join(', ')
}
