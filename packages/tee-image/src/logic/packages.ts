import { MosaikError } from '@mosaik/core'
import { compareVersions } from './versions.ts'

/** A package as the index of a repository lists it. */
export interface Listed {
  readonly format: 'deb' | 'apk'
  readonly name: string
  readonly version: string
  readonly url: string
  /** Hex. `deb`: SHA-256 of the file; `apk`: SHA-1 of the part that has the checksum of the rest. */
  readonly checksum: string
  /** Other names by which packages need it. */
  readonly provides: readonly string[]
  /** One of the names in each list has to be there, too. */
  readonly needs: readonly (readonly string[])[]
}

/** A kernel also needs tools that write it to a disk and find its modules there, which an initrd has no use for. */
const KERNEL = /^linux-/
const KERNEL_PART = /^linux-(?:image|modules)/

/**
 * The named packages with all that they need. Of several versions the newest is taken; what repositories of another format have, only when no earlier one has
 * the name. Throws `ERR_INVALID_OPTION` for a package that no repository has.
 */
export function choosePackages(names: readonly string[], listed: readonly Listed[]): readonly Listed[] {
  const known = new Map<string, Listed>()
  for (const one of listed) {
    const other = known.get(one.name)
    if (other === undefined || (other.format === one.format && compareVersions(one.version, other.version) > 0)) known.set(one.name, one)
  }
  const providers = new Map([...known.values()].flatMap((one) => one.provides.map((name) => [name, one] as const)))
  const find = (name: string): Listed | undefined => known.get(name) ?? providers.get(name)
  const chosen = new Set<Listed>()
  const add = (alternatives: readonly string[], whom: string): void => {
    const found = alternatives.map(find).filter((one) => one !== undefined)
    const [first] = found
    if (first === undefined)
      throw new MosaikError('ERR_INVALID_OPTION', `repositories have no package ${alternatives.join(' or ')}, which ${whom} needs`)
    if (!found.some((one) => chosen.has(one))) chosen.add(first)
  }
  for (const name of names) add([name], 'the image')
  // Grows while it is gone through.
  for (const { name, needs } of chosen) {
    for (const alternatives of KERNEL.test(name) ? needs.filter((one) => one.some((other) => KERNEL_PART.test(other))) : needs) {
      add(alternatives, name)
    }
  }
  return [...chosen]
}
