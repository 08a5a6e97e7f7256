import type { Collateral, Evidence } from '../types.ts'

/** Returns a copy of the evidence that shares no memory with the original. */
export function copyOfEvidence({ platform, report, certificates }: Evidence): Evidence {
  return {
    platform,
    report: new Uint8Array(report),
    ...(certificates !== undefined && { certificates: certificates.map((der) => new Uint8Array(der)) }),
  }
}

/** Returns a copy of the collateral that shares no memory with the original. */
export function copyOfCollateral<C extends Collateral>(collateral: C): C {
  const parts = Object.entries(collateral).map(([name, part]) => [name, part instanceof Uint8Array ? new Uint8Array(part) : part])
  return { ...collateral, ...Object.fromEntries(parts) }
}

/** Whether collateral still has the contents that it had when `copy` was made. */
export function isUnchanged(collateral: Collateral, copy: Collateral): boolean {
  return Object.entries(copy).every(([name, part]) => {
    const current: unknown = Reflect.get(collateral, name)
    return current === part || (current instanceof Uint8Array && part instanceof Uint8Array && Buffer.compare(current, part) === 0)
  })
}
