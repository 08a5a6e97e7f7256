import { MosaikError } from '@mosaik/core'

/** A package as listed in a repository's index. */
export interface Listed {
  readonly format: 'deb' | 'apk'
  readonly name: string
  readonly version: string
  readonly url: string
  /**
   * Checksum as hex. For `deb`, it is the SHA-256 of the package file. For `apk`, it is the SHA-1 of the package's
   * metadata part, which in turn contains the checksum of the files.
   */
  readonly checksum: string
  /** Virtual names under which other packages can depend on this one. */
  readonly provides: readonly string[]
  /** Dependencies. Each inner list holds alternatives, of which one is required. */
  readonly needs: readonly (readonly string[])[]
}

/**
 * Matches the names of kernel packages. Most dependencies of such a package are left out of the image, because they are
 * tools for installing the kernel on a disk. The image is an initrd, and does not need them.
 */
const KERNEL = /^linux-/
const KERNEL_PART = /^linux-(?:image|modules)/

/**
 * Returns the named packages with all their dependencies, each in its newest version. If a name exists in both package
 * formats (`deb` and `apk`), the format of the first repository that lists it is used. Throws `ERR_INVALID_OPTION` for
 * a package that no repository has.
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
      throw new MosaikError('ERR_INVALID_OPTION', `the repositories have no package ${alternatives.join(' or ')}, which ${whom} needs`)
    if (!found.some((one) => chosen.has(one))) chosen.add(first)
  }
  for (const name of names) add([name], 'the image')
  // `add` inserts each dependency into `chosen` while this loop iterates over `chosen`. The loop therefore also visits
  // the dependencies, and adds their dependencies in turn.
  for (const { name, needs } of chosen) {
    for (const alternatives of KERNEL.test(name) ? needs.filter((one) => one.some((other) => KERNEL_PART.test(other))) : needs) {
      add(alternatives, name)
    }
  }
  return [...chosen]
}

/** Compares two versions as Debian's policy (section 5.6.12) defines. The result is positive if `a` is newer. */
export function compareVersions(a: string, b: string): number {
  const [one, other] = [partsOf(a), partsOf(b)]
  return one.epoch - other.epoch || compareParts(one.upstream, other.upstream) || compareParts(one.revision, other.revision)
}

function partsOf(version: string): { readonly epoch: number; readonly upstream: string; readonly revision: string } {
  const [, epoch = '0', upstream = '', revision = ''] = /^(?:(\d+):)?(.*?)(?:-([^-]*))?$/.exec(version) ?? []
  return { epoch: Number(epoch), upstream, revision }
}

/**
 * Compares the same part of two version strings. Each is split into alternating runs of non-digits and digits, which
 * are compared in order.
 */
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

/**
 * Returns a character's sort rank. A tilde sorts before the end of the string, and letters sort before other
 * characters.
 */
function orderOf(character: string | undefined): number {
  if (character === undefined) return 0
  if (character === '~') return -1
  return character.charCodeAt(0) + (/[a-z]/i.test(character) ? 0 : 256)
}
