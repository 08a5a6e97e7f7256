import { canonical } from '@mosaik/core'
import type { CanonicalValue, Codec } from '@mosaik/core'
import type { ApplyContext } from '@mosaik/raft'
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import * as current from '../../src/kinds/machines.ts'
import type { CollectionMachine } from '../../src/kinds/machines.ts'
import { release } from '../../../raft/test/releases/released.ts'
import { hexOf, id } from './kit.ts'

type Machines = typeof current
const released = release('0.1.0').machines as Machines

/** Text as UTF-8, so that there are also bytes that the codec does not read, and bytes that it would not write. */
const trimmed: Codec<string> = {
  encode: (text) => new TextEncoder().encode(text.trim()),
  decode: (bytes) => new TextDecoder('utf-8', { fatal: true }).decode(bytes),
}
const make: Readonly<Record<string, (machines: Machines) => CollectionMachine<unknown>>> = {
  map: ({ mapMachine }) => mapMachine({ id }),
  'map with codecs': ({ mapMachine }) => mapMachine({ id }, { key: trimmed, value: trimmed }),
  set: ({ setMachine }) => setMachine({ id }),
  vec: ({ vecMachine }) => vecMachine({ id }),
  cell: ({ cellMachine }) => cellMachine({ id }),
  once: ({ onceMachine }) => onceMachine({ id }),
  queue: ({ priorityQueueMachine }) => priorityQueueMachine({ id, capacity: 3 }),
}
const METHODS = [
  'insert', 'extend', 'remove', 'removeMany', 'compareExchange', 'clear', 'write', 'pushBack', 'pushFront', 'popBack', 'popFront', 'set', 'swap', 'truncate',
  'updatePriority', 'updateValue', 'compareExchangeValue', 'removeRange', 'popMin', 'popMax', 'toString', '',
] // prettier-ignore

const scalars = fc.constantFrom<CanonicalValue[]>(null, true, NaN, Infinity, 0, 1, 2, -1, 0.5, 7n, 2n ** 64n, -(2n ** 500n), 'a', 'b', '\0', new Date(1), new Uint8Array([97]), new Uint8Array([32]), new Uint8Array([255])) // prettier-ignore
const { value: values } = fc.letrec<{ value: CanonicalValue }>((tie) => ({
  value: fc.oneof(
    { depthSize: 'small', withCrossShrink: true },
    scalars,
    fc.array(tie('value'), { maxLength: 4 }),
    fc.dictionary(fc.constantFrom('a', 'b'), tie('value'), { maxKeys: 2 }),
  ),
}))
const deep = (depth: number): CanonicalValue => (depth === 0 ? 1 : [deep(depth - 1)])
const calls = fc.tuple(
  fc.constantFrom(...METHODS),
  fc.array(fc.oneof({ weight: 9, arbitrary: values }, fc.integer({ min: 27, max: 31 }).map(deep)), { maxLength: 3 }),
)
/** As they are, with a byte changed, cut, or with more behind. */
const payloads = fc
  .tuple(calls, fc.option(fc.tuple(fc.nat(), fc.nat(255))), fc.constantFrom(0, 0, 0, -1, 1))
  .map(([[name, args], change, length]) => {
    const bytes = encode([name, ...args])
    if (change !== null) bytes[change[0] % bytes.length] = change[1]
    return length < 0 ? bytes.subarray(0, -1) : length > 0 ? Uint8Array.of(...bytes, 0) : bytes
  })

function encode(command: CanonicalValue): Uint8Array {
  try {
    return new Uint8Array(canonical(command))
  } catch {
    return new Uint8Array(canonical('too deep'))
  }
}

const context = { index: 1, offset: 0, term: 1 } as ApplyContext

/** What a member keeps in its sessions, as bytes. */
function reply(machine: CollectionMachine<unknown>, payload: Uint8Array): string {
  const { command, reply: replies } = machine.codecs as { command: Codec<never>; reply: Codec<unknown> }
  return Buffer.from(replies.encode(machine.apply(command.decode(payload), context))).toString('hex')
}

const stateOf = (machine: CollectionMachine<unknown>): string[] => hexOf([...machine.source().items()])

describe.each(Object.keys(make))('%s', (kind) => {
  it('replies to every command, and is then, what it is in release 0.1.0: to the byte', { tags: ['slow'] }, () => {
    fc.assert(
      fc.property(fc.array(payloads, { minLength: 1, maxLength: 10 }), (commands) => {
        const [old, now] = [make[kind]!(released), make[kind]!(current)]
        for (const payload of commands) expect(reply(now, payload)).toBe(reply(old, payload))
        expect(stateOf(now)).toEqual(stateOf(old))
      }),
      { numRuns: 400 },
    )
  })
})
