import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { generateKeyPair, publicKeyToProtobuf } from '@libp2p/crypto/keys'
import { isPrivateIp } from '@libp2p/utils'
import { build } from 'rolldown'
import { afterAll, expect, it } from 'vitest'
import { portable } from '../../../tools/portable-build.ts'

const ENTRY = join(import.meta.dirname, 'entry.js')
const SOURCE = `export { publicKeyFromProtobuf } from '@libp2p/crypto/keys'; export { isPrivateIp } from '@libp2p/utils'`

const dir = await mkdtemp(join(tmpdir(), 'mosaik-patched-'))
afterAll(() => rm(dir, { recursive: true }))
const entry = { name: 'entry', resolveId: (id) => (id === ENTRY ? id : null), load: (id) => (id === ENTRY ? SOURCE : null) }
await build({
  ...portable,
  input: ENTRY,
  plugins: [entry, ...portable.plugins],
  output: { dir, entryFileNames: '[name].mjs', chunkFileNames: '[name].mjs' },
})
const bundled = await import(pathToFileURL(join(dir, 'entry.mjs')).href)

it('the bundle accepts the signature of a secp256k1 key, and no other', async () => {
  const [key, other] = await Promise.all([generateKeyPair('secp256k1'), generateKeyPair('secp256k1')])
  const data = Buffer.from('hello')
  const received = bundled.publicKeyFromProtobuf(publicKeyToProtobuf(key.publicKey))
  expect(received.toString()).toBe(key.publicKey.toString())
  expect(await received.verify(data, await key.sign(data))).toBe(true)
  expect(await received.verify(data, await other.sign(data))).toBe(false)
  const offCurve = bundled.publicKeyFromProtobuf(publicKeyToProtobuf({ type: 'secp256k1', raw: Buffer.alloc(33) }))
  expect(await offCurve.verify(data, await key.sign(data))).toBe(false)
})

it('the bundle finds the same addresses private as libp2p', () => {
  const octets = [
    0, 1, 2, 9, 10, 15, 16, 18, 19, 20, 31, 32, 51, 63, 64, 100, 113, 127, 128, 168, 169, 172, 192, 198, 203, 239, 240, 254, 255,
  ]
  const addresses = octets.flatMap((a) => octets.flatMap((b) => ['0.0', '2.1', '100.255', '255.255'].map((rest) => `${a}.${b}.${rest}`)))
  const all = [...addresses, ...addresses.map((address) => `::ffff:${address}`)]
  expect(all.filter((address) => bundled.isPrivateIp(address))).toEqual(all.filter((address) => isPrivateIp(address)))
})
