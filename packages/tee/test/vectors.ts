import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TdxCollateral } from '@mosaik/tee'

const at = join(import.meta.dirname, 'vectors')

/** Bytes of a file below `vectors`. */
export function vector(path: string): Uint8Array {
  return Uint8Array.from(readFileSync(join(at, path)))
}

export function tdxCollateral(name: string): TdxCollateral {
  const { pckCrl, rootCrl, ...texts } = JSON.parse(readFileSync(join(at, `tdx/${name}.collateral.json`), 'utf8')) as Record<string, string>
  return { ...texts, pckCrl: Buffer.from(pckCrl ?? '', 'hex'), rootCrl: Buffer.from(rootCrl ?? '', 'hex') } as unknown as TdxCollateral
}

/** Returns the `value` of the error that `run` throws, or undefined if it does not throw. */
export function refusalOf(run: () => unknown): unknown {
  try {
    run()
    return undefined
  } catch (error) {
    return (error as { value?: unknown }).value ?? error
  }
}
