import type { Socket } from 'node:dgram'
import { seededPrng, uniqueId } from '@mosaik/core'
import { simWorld } from '@mosaik/core/testing'
import { expect, it } from 'vitest'
import { slotsOf } from '../../src/rendezvous/mainline/keys.ts'
import { openMainlineDht } from '../../src/rendezvous/mainline/dht.ts'
import { alarms, damaged, MemorySocket, pick } from '../support/fuzz.ts'

/** A bencoded value. Strings hold one byte per character. */
type Value = string | number | Value[] | { [key: string]: Value | undefined }
type Fields = Record<string, Value | undefined>

function bencode(value: Value): string {
  if (typeof value === 'string') return `${value.length}:${value}`
  if (typeof value === 'number') return `i${BigInt(value)}e`
  if (Array.isArray(value)) return `l${value.map(bencode).join('')}e`
  return `d${Object.entries(value)
    .flatMap(([key, field]) => (field === undefined ? [] : bencode(key) + bencode(field)))
    .join('')}e`
}

const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString('latin1')
const PLACE = slotsOf(uniqueId('fuzz'))[0]!
const ITEM: Fields = {
  id: 'n'.repeat(20),
  token: 'token',
  k: text(PLACE.publicKey),
  seq: 7,
  v: 'hello',
  sig: text(PLACE.sign(Buffer.from('3:seqi7e1:v5:hello'))),
}
const ENVELOPES: Fields[] = [{ y: 'r' }, { y: 'e', e: [201, 'no'] }]
const INNER = ['id', 'token', 'k', 'seq', 'v', 'sig', 'salt', 'nodes', 'values']
const OUTER = ['r', 'e', 'y', 't', 'q', 'a']
/** Values of every type, also with the lengths that the client checks. */
const WRONG: (Value | undefined)[] = [
  ...[undefined, 0, -1, 1e19, [], [[]], {}, { toString: 1 }, [{ toString: 1, valueOf: 1 }]],
  ...[0, 1, 20, 26, 27, 32, 64].flatMap((length) => ['x'.repeat(length), Array.from({ length }, () => 1), { length }]),
]

/** Reads and writes an item once per mutation, against a node that sends the mutated response and then the correct one. */
async function survives(mutations: readonly ((t: string) => Buffer)[]): Promise<void> {
  await using world = simWorld({ seed: 1 })
  const logged: string[] = []
  const socket = new MemorySocket()
  let mutate: ((t: string) => Buffer) | undefined
  socket.onSend = (query, port, address) => {
    const t = text(query.subarray(-9, -7))
    if (mutate !== undefined) socket.emit('message', mutate(t), { address, port })
    socket.emit('message', packet({ y: 'r', t, r: ITEM }), { address, port })
  }
  const dht = await openMainlineDht(
    world.clock,
    ['192.0.2.1:1'],
    new AbortController().signal,
    alarms(logged),
    () => socket as unknown as Socket,
  )
  try {
    for (const [index, mutation] of mutations.entries()) {
      mutate = mutation
      const item = await dht.get(PLACE).catch(() => undefined)
      if (item !== undefined) expect(text(item.bytes)).toBe('hello')
      if (index % 16 === 0) await dht.put(PLACE, { bytes: Uint8Array.of(1), seq: 8 }).catch(() => undefined)
      expect(logged).toEqual([])
    }
    mutate = undefined
    expect(await dht.get(PLACE)).toEqual({ bytes: Buffer.from('hello'), seq: 7 })
  } finally {
    dht.close()
  }
}

const packet = (message: Value): Buffer => Buffer.from(bencode(message), 'latin1')

it('survives every wrong type in every field of a response and of an error', { tags: ['slow'] }, async () => {
  const shapes = ENVELOPES.flatMap((envelope) =>
    WRONG.flatMap((wrong) => [
      ...INNER.map((field) => ({ ...envelope, r: { ...ITEM, [field]: wrong } })),
      ...OUTER.map((field) => ({ ...envelope, r: ITEM, [field]: wrong })),
    ]),
  )
  await survives(shapes.map((shape) => (t) => packet({ t, ...shape })))
})

it('survives several wrong fields at once, and damaged bytes', { tags: ['slow'] }, async () => {
  const prng = seededPrng(1)
  const mutate = (t: string): Buffer => {
    const r = { ...ITEM, [pick(prng, INNER)]: pick(prng, WRONG), [pick(prng, INNER)]: pick(prng, WRONG) }
    const bytes = packet({ ...pick(prng, ENVELOPES), t, r })
    return prng.float() < 0.5 ? bytes : damaged(prng, bytes)
  }
  await survives(Array.from({ length: 400 }, () => mutate))
})
