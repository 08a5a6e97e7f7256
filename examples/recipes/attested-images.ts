import { generateKeyPairSync, sign, verify } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import { createNetwork, defineCell, defineMap } from 'mosaik'
import { attest, teeValidator } from 'mosaik/tee'
import { createMockTee } from 'mosaik/tee/testing'

type Image = { rtmr1: string } // on hardware, also mrtd and rtmr2
type SignedList = { text: string; signature: Uint8Array }

// The operator keeps the private key offline, and uses it for this database only. Each image contains the public key.
const { privateKey, publicKey } = generateKeyPairSync('ed25519')
const { vendor, roots, collateral } = createMockTee()

function signList(serial: number, images: Image[]): SignedList {
  const text = JSON.stringify({ serial, images })
  return { text, signature: sign(null, Buffer.from(text), privateKey) }
}

function readList({ text, signature }: SignedList) {
  if (!verify(null, Buffer.from(text), publicKey, signature)) throw new Error('the operator has not signed this list')
  const { serial, images } = JSON.parse(text) as { serial: number; images: Image[] }
  return { serial, images, tdx: { measurements: images, roots } }
}

// A guest gets its first list from the host, since it must accept a member before it can read the Cell.
async function startGuest(image: Image, firstList: SignedList) {
  let current = readList(firstList)
  const guests = teeValidator({ id: 'vault guests', tdx: current.tdx, collateral })
  const network = await createNetwork('vault', { zeroConfig: 'machine', listen: ['127.0.0.1:0'] })
  const attestation = await attest(network.discovery, { provider: createMockTee({ vendor, measurements: image }).provider })
  const db = network.database('vault', { requireTicket: guests })
  const accepted = db.writer(defineCell<SignedList>('accepted images'))
  const secrets = db.writer(defineMap<string, string>('secrets'))

  function follow(): void {
    const list = readList(accepted.get() ?? firstList)
    if (list.serial <= current.serial) return
    guests.update({ tdx: list.tdx })
    current = list
  }
  await network.ready()
  accepted.listen(follow)
  follow()

  // Any channel may deliver a list, such as an HTTP request, because only its signature counts.
  async function publish(signed: SignedList): Promise<void> {
    const { serial, images, tdx } = readList(signed)
    const before = accepted.get()
    if (serial <= readList(before ?? firstList).serial) throw new Error(`list ${serial} is outdated`)
    if (!images.some((each) => isDeepStrictEqual(each, image))) throw new Error(`list ${serial} lacks this guest's image`)
    // This throws for a malformed list. With a list that locks out the majority, the write fails.
    guests.update({ tdx })
    try {
      if (!(await accepted.compareExchange(before, signed)).result) throw new Error('another list has arrived; try again')
      follow()
    } finally {
      guests.update({ tdx: current.tdx })
    }
  }
  return { secrets, publish, close: () => network.close().then(() => attestation.close()) }
}

const imageA = { rtmr1: 'a1'.repeat(48) }
const a = await startGuest(imageA, signList(1, [imageA]))
await a.secrets.set('signing key', 'kept only in guests')

// A rollout: accept both images, replace the guests, and then accept only the new one.
const imageB = { rtmr1: 'b2'.repeat(48) }
const both = signList(2, [imageA, imageB])
await a.publish(both)
const b = await startGuest(imageB, both)
await a.close()
await b.publish(signList(3, [imageB]))
console.log('image B reads:', b.secrets.get('signing key'))

const forged = { ...both, text: JSON.stringify({ serial: 4, images: [imageA] }) }
const mistyped = signList(4, [{ rtmr1: 'b3'.repeat(48) }])
for (const list of [both, forged, mistyped]) await b.publish(list).catch((error: Error) => console.log('refused:', error.message))
await b.close()

// Prints:
// image B reads: kept only in guests
// refused: list 2 is outdated
// refused: the operator has not signed this list
// refused: list 4 lacks this guest's image
