import type { Listed } from '../logic/packages.ts'

const SHA1 = 'Q1'

/** The packages of an index of Alpine. Entries without a checksum that is known are left out. */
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

/** What a package says of itself, with the SHA-256 of its files. Throws an `Error` when it does not. */
export function readPkgInfo(text: string): { readonly name: string; readonly version: string; readonly dataHash: string } {
  const [name, version, dataHash] = ['pkgname', 'pkgver', 'datahash'].map((field) => new RegExp(`^${field} = (.*)$`, 'm').exec(text)?.[1])
  if (name === undefined || version === undefined || dataHash === undefined) throw new Error('it has no name, version and checksum')
  return { name, version, dataHash }
}

/** Without the version that it asks for. */
function nameOf(relation: string): string {
  return /^[^<>=~]*/.exec(relation)?.[0] ?? ''
}
