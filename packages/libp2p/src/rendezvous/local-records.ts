import { isAddress, splitAddress } from '@mosaik/core'
import { AUTHORITATIVE_ANSWER, decode, encode } from 'dns-packet'
import type { Answer, Packet } from 'dns-packet'

/** How long others may remember an answer, s. */
const TTL = 120
/** A text in DNS has at most 255 bytes; a longer address is left out. */
const MAX_TEXT = 255
const MAX_ADDRESSES = 16
const PREFIX = 'dnsaddr='

/** What a packet of the local network says of one service. */
export type Said = { readonly type: 'question' } | { readonly type: 'peer'; readonly id: string; readonly addresses: readonly string[] }

/** Asks who offers `service`. */
export const question = (service: string): Uint8Array => encode({ type: 'query', questions: [{ name: service, type: 'PTR' }] })

/** Tells that `name` offers `service` at `addresses`, each ending in `/p2p/<peer id>`. */
export function answer(service: string, name: string, addresses: readonly string[]): Uint8Array {
  const texts = addresses.map((address) => `${PREFIX}${address}`).filter((text) => text.length <= MAX_TEXT)
  const full = `${name}.${service}`
  return encode({
    type: 'response',
    flags: AUTHORITATIVE_ANSWER,
    answers: [
      { name: service, type: 'PTR', ttl: TTL, data: full },
      ...texts.slice(0, MAX_ADDRESSES).map((data): Answer => ({ name: full, type: 'TXT', ttl: TTL, data })),
    ],
  })
}

/** What a packet says of `service`, if anything. */
export function read(service: string, bytes: Uint8Array): Said | undefined {
  const packet = decoded(bytes)
  if (packet?.type === 'query') return packet.questions?.some(({ name }) => name === service) === true ? { type: 'question' } : undefined
  const records = [...(packet?.answers ?? []), ...(packet?.additionals ?? [])]
  if (!records.some(({ name, type }) => type === 'PTR' && name === service)) return undefined
  const addresses = records
    .flatMap((record) => (record.type === 'TXT' ? record.data : []))
    .map(String)
    .filter((text) => text.startsWith(PREFIX))
    .map((text) => text.slice(PREFIX.length))
    .filter(isAddress)
  const id = splitAddress(addresses[0] ?? '').peerId
  if (id === undefined) return undefined
  return { type: 'peer', id, addresses: addresses.filter((address) => splitAddress(address).peerId === id).slice(0, MAX_ADDRESSES) }
}

/** Others speak on the same port, and not everything there is DNS. */
function decoded(bytes: Uint8Array): Packet | undefined {
  try {
    return decode(Buffer.from(bytes))
  } catch {
    return undefined
  }
}
