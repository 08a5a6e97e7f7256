import { generateKeyPairSync } from 'node:crypto'
import { createNetwork } from 'mosaik'
import { attest } from 'mosaik/tee'
import { createMockTee } from 'mosaik/tee/testing'
import { type Image, openVault, type SignedList, signList } from './attested-vault.ts'

// The operator keeps the private key offline, and uses it for this database only. Each image contains the public key.
const { privateKey, publicKey } = generateKeyPairSync('ed25519')
const { vendor, roots, collateral } = createMockTee()

async function startGuest(image: Image, firstList: SignedList) {
  const network = await createNetwork('vault', { zeroConfig: 'machine' })
  const attestation = await attest(network.discovery, { provider: createMockTee({ vendor, measurements: image }).provider })
  const vault = openVault(network, attestation, { publicKey, collateral, roots }, firstList)
  // A real guest must offer `vault.deliver` to the operator from here on, also while it is not ready.
  await network.ready()
  return { ...vault, close: () => network.close().then(() => attestation.close()) }
}

const imageA = { rtmr1: 'a1'.repeat(48) }
const a = await startGuest(imageA, signList(privateKey, { serial: 1, images: [imageA] }))
await a.secrets.set('signing key', 'kept only in guests')

// A rollout: accept both images, replace the guests, and then accept only the new one.
const imageB = { rtmr1: 'b2'.repeat(48) }
const both = signList(privateKey, { serial: 2, images: [imageA, imageB] })
await a.publish(both)
const b = await startGuest(imageB, both)
await a.close()
await b.publish(signList(privateKey, { serial: 3, images: [imageB] }))
console.log('image B reads:', b.secrets.get('signing key'))

const forged = { ...both, text: JSON.stringify({ serial: 4, images: [imageA] }) }
const mistyped = signList(privateKey, { serial: 4, images: [{ rtmr1: 'b3'.repeat(48) }] })
for (const list of [both, forged, mistyped]) await b.publish(list).catch((error: Error) => console.log('refused:', error.message))

// An advisory: deliver an exception to every guest, publish it, move to patched hosts, and withdraw it.
const exception = signList(privateKey, { serial: 5, images: [imageB], allow: ['OutOfDate'], advisories: ['INTEL-SA-01036'] })
b.deliver(exception)
await b.publish(exception)
await b.publish(signList(privateKey, { serial: 6, images: [imageB] }))
await b.close()

// Prints:
// image B reads: kept only in guests
// refused: list 2 is outdated
// refused: the operator has not signed this list
// refused: list 4 refuses this guest (wrong-measurement)
