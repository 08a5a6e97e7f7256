import type { Listed } from '../logic/packages.ts'

/** An index file that is listed in a release file. */
export interface IndexFile {
  readonly path: string
  /** SHA-256 of the index file, as hex. */
  readonly checksum: string
}

// `Date` is used only to parse timestamps, never to read the clock.
// oxlint-disable-next-line no-restricted-globals
const Timestamp = Date
const LINE = /^ ([0-9a-f]{64}) +\d+ (\S+)$/gm

/**
 * Checks that a repository's release file is for this `suite` and has not expired. Returns the problem, or undefined if
 * there is none. A valid signature is not enough: a mirror could serve an expired file to hide updates, or the file of
 * another suite.
 */
export function releaseProblem(release: string, suite: string, now: number): string | undefined {
  const [name, alias, end] = ['Codename', 'Suite', 'Valid-Until'].map((field) => fieldOf(release, field))
  if (suite !== name && suite !== alias) return `the release file is for ${name ?? alias}, not for ${suite}`
  return end !== undefined && !(Timestamp.parse(end) > now) ? `the release file has expired; it was valid until ${end}` : undefined
}

/**
 * Finds the x86-64 package list in a Debian or Ubuntu release file. Returns undefined if the release lacks this
 * component.
 */
export function findPackagesFile(release: string, component: string): IndexFile | undefined {
  const files = new Map(Array.from(release.matchAll(LINE), ([, checksum = '', path = '']) => [path, checksum]))
  const path = ['xz', 'gz'].map((format) => `${component}/binary-amd64/Packages.${format}`).find((one) => files.has(one))
  return path === undefined ? undefined : { path, checksum: files.get(path) as string }
}

/** Parses a `Packages` file. Entries without a file name are skipped. */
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

/** Parses a package's name and version from its control file. Throws an `Error` if either is missing. */
export function readControl(text: string): { readonly name: string; readonly version: string } {
  const [name, version] = ['Package', 'Version'].map((field) => fieldOf(text, field))
  if (name === undefined || version === undefined) throw new Error("the package's name or version is missing from its control file")
  return { name, version }
}

/**
 * Returns one field of a stanza (one block of `Name: value` lines). Searches for the name instead of parsing each line,
 * because the package lists have two million lines.
 */
function fieldOf(stanza: string, name: string): string | undefined {
  const key = `${name}: `
  const start = stanza.startsWith(key) ? 0 : stanza.indexOf(`\n${key}`) + 1
  if (start === 0 && !stanza.startsWith(key)) return undefined
  const end = stanza.indexOf('\n', start)
  return stanza.slice(start + key.length, end === -1 ? undefined : end)
}

/** Returns the package name in a dependency, without the version and architecture constraints. */
function nameOf(relation: string): string {
  return /[^\s:(]+/.exec(relation)?.[0] ?? ''
}
