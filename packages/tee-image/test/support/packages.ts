import { createHash, generateKeyPairSync, sign } from 'node:crypto'
import type { KeyObject } from 'node:crypto'
import { gzipSync, zstdCompressSync } from 'node:zlib'
import { packTar } from 'modern-tar'

/** Contents by their paths. A link is written `→ target`. */
export type Contents = Readonly<Record<string, string | Uint8Array>>

const tarOf = async (files: Contents): Promise<Buffer> =>
  Buffer.from(
    await packTar(
      Object.entries(files).map(([name, content]) => {
        const target = typeof content === 'string' && content.startsWith('→ ') ? content.slice(2) : undefined
        if (target !== undefined) return { header: { name, type: 'symlink', linkname: target, size: 0 } }
        const body = Buffer.from(content as string)
        return { header: { name, size: body.length, mode: 0o755 }, body }
      }),
    ),
  )

/** Builds a Debian or Ubuntu package. */
export async function debOf(name: string, version: string, files: Contents): Promise<Buffer> {
  const control = await tarOf({ './control': `Package: ${name}\nVersion: ${version}\n` })
  return arOf({ 'debian-binary': '2.0\n', 'control.tar.gz': gzipSync(control), 'data.tar.zst': zstdCompressSync(await tarOf(files)) })
}

/** Builds an Alpine package. */
export async function apkOf(name: string, version: string, files: Contents): Promise<Buffer> {
  const data = gzipSync(await tarOf(files))
  const control = await tarOf({ '.PKGINFO': `pkgname = ${name}\npkgver = ${version}\ndatahash = ${hashOf('sha256', data)}\n` })
  return Buffer.concat([gzipSync(await tarOf({ '.SIGN.RSA.key': 'not looked at' })), gzipSync(control), data])
}

/** Generates a key pair for signing repositories. `pem` is the public key. */
export function newSigner(): { readonly privateKey: KeyObject; readonly pem: string } {
  const { privateKey, publicKey } = generateKeyPairSync('rsa', { modulusLength: 2048 })
  return { privateKey, pem: publicKey.export({ type: 'spki', format: 'pem' }) as string }
}

/** Returns the files of an APT repository by path: `InRelease`, the package lists, and the packages below `pool`. */
export function aptRepository(
  packages: Readonly<Record<string, Buffer>>,
  fields: Readonly<Record<string, string>>,
  key: KeyObject,
  { suite = 'stable', components = ['main'], validUntil = '' } = {},
): Map<string, Buffer> {
  const entries = Object.entries(packages).map(([name, bytes]) => {
    const [, version = ''] = /_(.*)_/.exec(name) ?? []
    const lines = [
      `Package: ${name.replace(/_.*/, '')}`,
      `Version: ${version}`,
      `Filename: pool/${name}`,
      `SHA256: ${hashOf('sha256', bytes)}`,
    ]
    return [...lines, fields[name] ?? ''].filter((line) => line !== '').join('\n')
  })
  const list = gzipSync(entries.join('\n\n'))
  const paths = components.map((component) => `${component}/binary-amd64/Packages.gz`)
  const checksums = paths.map((path) => ` ${hashOf('sha256', list)} ${list.length} ${path}\n`).join('')
  const release = `Suite: ${suite}\n${validUntil === '' ? '' : `Valid-Until: ${validUntil}\n`}SHA256:\n${checksums}`
  return new Map([
    [`/apt/dists/${suite}/InRelease`, Buffer.from(clearsigned(release, key))],
    ...paths.map((path) => [`/apt/dists/${suite}/${path}`, list] as const),
    ...Object.entries(packages).map(([name, bytes]) => [`/apt/pool/${name}`, bytes] as const),
  ])
}

/** Returns the files of an Alpine repository by path. */
export async function apkRepository(
  packages: Readonly<Record<string, Buffer>>,
  fields: Readonly<Record<string, string>>,
  key: KeyObject,
): Promise<Map<string, Buffer>> {
  const entries = Object.entries(packages).map(([name, bytes]) => {
    const [, plain = '', version = ''] = /^(.*?)-(\d.*)\.apk$/.exec(name) ?? []
    return [`C:Q1${hashOf('sha1', controlOf(bytes), 'base64')}`, `P:${plain}`, `V:${version}`, fields[name] ?? '']
      .filter((line) => line !== '')
      .join('\n')
  })
  const index = gzipSync(await tarOf({ APKINDEX: entries.join('\n\n') }))
  const signature = gzipSync(await tarOf({ '.SIGN.RSA.key.rsa.pub': sign('sha1', index, key) }))
  return new Map([
    ['/apk/x86_64/APKINDEX.tar.gz', Buffer.concat([signature, index])],
    ...Object.entries(packages).map(([name, bytes]) => [`/apk/x86_64/${name}`, bytes] as const),
  ])
}

/**
 * Returns the second of an apk's three compressed parts. Each part begins with the ten-byte gzip header that Node.js
 * writes.
 */
function controlOf(apk: Buffer): Buffer {
  const header = apk.subarray(0, 10)
  const second = apk.indexOf(header, 1)
  return apk.subarray(second, apk.indexOf(header, second + 1))
}

function arOf(members: Readonly<Record<string, string | Uint8Array>>): Buffer {
  const parts = Object.entries(members).flatMap(([name, content]) => {
    const bytes = Buffer.from(content as string)
    const header = `${name.padEnd(16)}${'0'.padEnd(12)}${'0'.padEnd(6)}${'0'.padEnd(6)}${'100644'.padEnd(8)}${String(bytes.length).padEnd(10)}\`\n`
    return [Buffer.from(header), bytes, Buffer.alloc(bytes.length % 2, '\n')]
  })
  return Buffer.concat([Buffer.from('!<arch>\n'), ...parts])
}

/** Signs text as an OpenPGP cleartext message: version 4, RSA with SHA-512. */
function clearsigned(text: string, key: KeyObject): string {
  const hashed = Buffer.from([4, 1, 1, 10, 0, 0])
  const trailer = Buffer.from([4, 0xff, 0, 0, 0, hashed.length])
  const value = sign('sha512', Buffer.concat([Buffer.from(text.trimEnd().replaceAll('\n', '\r\n')), hashed, trailer]), key)
  const packet = Buffer.concat([hashed, Buffer.from([0, 0, 0, 0, (value.length * 8) >> 8, (value.length * 8) & 0xff]), value])
  const armor = Buffer.concat([Buffer.from([0x89, packet.length >> 8, packet.length & 0xff]), packet]).toString('base64')
  return `-----BEGIN PGP SIGNED MESSAGE-----\nHash: SHA512\n\n${text}-----BEGIN PGP SIGNATURE-----\n\n${armor}\n-----END PGP SIGNATURE-----\n`
}

function hashOf(algorithm: string, bytes: Uint8Array, encoding: 'hex' | 'base64' = 'hex'): string {
  return createHash(algorithm).update(bytes).digest(encoding)
}
