import type { Listed } from '../logic/packages.ts'

const SHA1 = 'Q1'

/** Parses an Alpine package index. Entries without a supported checksum are skipped. */
export function readApkIndex(text: string, repository: string): readonly Listed[] {
  return text.split('\n\n').flatMap((entry) => {
    const fields = new Map(Array.from(entry.matchAll(/^(\w):(.*)$/gm), ([, name = '', value = '']) => [name, value]))
    const words = (field: string): readonly string[] => fields.get(field)?.split(' ') ?? []
    const [name, version, checksum = ''] = ['P', 'V', 'C'].map((field) => fields.get(field))
    if (name === undefined || version === undefined || !checksum.startsWith(SHA1)) return []
    return [
      {
        format: 'apk',
        name,
        version,
        url: `${repository}/${name}-${version}.apk`,
        checksum: Buffer.from(checksum.slice(SHA1.length), 'base64').toString('hex'),
        provides: words('p').map(nameOf),
        needs: words('D')
          .filter((word) => !word.startsWith('!'))
          .map((word) => [nameOf(word)]),
      } as const,
    ]
  })
}

/**
 * Parses a package's name, version and the SHA-256 of its files from `.PKGINFO`. Throws an `Error` if any is missing.
 */
export function readPkgInfo(text: string): { readonly name: string; readonly version: string; readonly dataHash: string } {
  const [name, version, dataHash] = ['pkgname', 'pkgver', 'datahash'].map((field) => new RegExp(`^${field} = (.*)$`, 'm').exec(text)?.[1])
  if (name === undefined || version === undefined || dataHash === undefined)
    throw new Error("the package's name, version or checksum is missing from .PKGINFO")
  return { name, version, dataHash }
}

/** Returns the package name in a dependency, without the version constraint. */
function nameOf(relation: string): string {
  return /^[^<>=~]*/.exec(relation)?.[0] ?? ''
}
