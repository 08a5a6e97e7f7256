import { MosaikError } from '@mosaik/core'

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

/** Which of two versions is newer, as Debian's policy orders them (section 5.6.12): positive when it is the first. */
export function compareVersions(a: string, b: string): number {
  const [one, other] = [partsOf(a), partsOf(b)]
  return one.epoch - other.epoch || compareParts(one.upstream, other.upstream) || compareParts(one.revision, other.revision)
}

function partsOf(version: string): { readonly epoch: number; readonly upstream: string; readonly revision: string } {
  const [, epoch = '0', upstream = '', revision = ''] = /^(?:(\d+):)?(.*?)(?:-([^-]*))?$/.exec(version) ?? []
  return { epoch: Number(epoch), upstream, revision }
}

/** Text and numbers in turn. */
function compareParts(a: string, b: string): number {
  const [one, other] = [a, b].map((part) => Array.from(part.matchAll(/(\D*)(\d*)/g), ([, text = '', digits = '']) => ({ text, digits })))
  for (let i = 0; i < Math.max(one?.length ?? 0, other?.length ?? 0); i++) {
    const [x = { text: '', digits: '' }, y = { text: '', digits: '' }] = [one?.[i], other?.[i]]
    const difference = compareText(x.text, y.text) || Number(x.digits) - Number(y.digits)
    if (difference !== 0) return difference
  }
  return 0
}

function compareText(a: string, b: string): number {
  for (let i = 0; i < Math.max(a.length, b.length); i++) {
    const difference = orderOf(a[i]) - orderOf(b[i])
    if (difference !== 0) return difference
  }
  return 0
}

/** A tilde comes before the end, letters before everything else. */
function orderOf(character: string | undefined): number {
  if (character === undefined) return 0
  if (character === '~') return -1
  return character.charCodeAt(0) + (/[a-z]/i.test(character) ? 0 : 256)
}
