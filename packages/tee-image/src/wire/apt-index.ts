import type { Listed } from '../logic/packages.ts'

/** A file that a release names. */
export interface IndexFile {
  readonly path: string
  /** SHA-256, hex. */
  readonly checksum: string
}

// A moment that is written down is data; what is not allowed is to ask for the present one.
// oxlint-disable-next-line no-restricted-globals
const Moment = Date
const LINE = /^ ([0-9a-f]{64}) +\d+ (\S+)$/gm

/** What is wrong with a release for this suite. A mirror could repeat an old one to hide updates, or one of another suite: both are signed. */
export function flawOf(release: string, suite: string, now: number): string | undefined {
  const [name, alias, end] = ['Codename', 'Suite', 'Valid-Until'].map((field) => fieldOf(release, field))
  if (suite !== name && suite !== alias) return `it is for ${name ?? alias}, not for ${suite}`
  return end !== undefined && !(Moment.parse(end) > now) ? `it was valid until ${end}` : undefined
}

/** Finds the list of packages for x86-64 in a release of Debian or Ubuntu. Undefined when the release has no such component. */
export function findPackagesFile(release: string, component: string): IndexFile | undefined {
  const files = new Map(Array.from(release.matchAll(LINE), ([, checksum = '', path = '']) => [path, checksum]))
  const path = ['xz', 'gz'].map((format) => `${component}/binary-amd64/Packages.${format}`).find((one) => files.has(one))
  return path === undefined ? undefined : { path, checksum: files.get(path) as string }
}

/** The packages of such a list. Entries without a file are left out. */
export function readPackagesFile(text: string, repository: string): readonly Listed[] {
  return text.split('\n\n').flatMap((stanza) => {
    const [name, version, file, checksum] = ['Package', 'Version', 'Filename', 'SHA256'].map((field) => fieldOf(stanza, field))
    if (name === undefined || version === undefined || file === undefined || checksum === undefined) return []
    const list = (field: string): readonly string[] => fieldOf(stanza, field)?.split(',') ?? []
    const needs = [...list('Pre-Depends'), ...list('Depends')].map((alternatives) => alternatives.split('|').map(nameOf))
    return [
      { format: 'deb', name, version, checksum, url: `${repository}/${file}`, provides: list('Provides').map(nameOf), needs } as const,
    ]
  })
}

/** What a package says of itself. Throws an `Error` when it does not. */
export function readControl(text: string): { readonly name: string; readonly version: string } {
  const [name, version] = ['Package', 'Version'].map((field) => fieldOf(text, field))
  if (name === undefined || version === undefined) throw new Error('it has no name and version')
  return { name, version }
}

/** The lists have two million lines, so that one name is searched for and not every line is taken apart. */
function fieldOf(stanza: string, name: string): string | undefined {
  const key = `${name}: `
  const start = stanza.startsWith(key) ? 0 : stanza.indexOf(`\n${key}`) + 1
  if (start === 0 && !stanza.startsWith(key)) return undefined
  const end = stanza.indexOf('\n', start)
  return stanza.slice(start + key.length, end === -1 ? undefined : end)
}

/** Without the version and the architecture that it asks for. */
function nameOf(relation: string): string {
  return /[^\s:(]+/.exec(relation)?.[0] ?? ''
}
