import { hash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import type { Codec } from '@mosaik/core'
import type { ApplyContext } from '@mosaik/raft'
import { expect, it } from 'vitest'
import * as current from '../../src/kinds/machines.ts'
import type { CollectionMachine } from '../../src/kinds/machines.ts'
import { hexOf, id } from './kit.ts'

type Machines = typeof current

/**
 * A record of release 0.1.0. Each line has a hash of the replies and the final state for each machine of `make`, and then the
 * commands: random calls, some of them with a changed, missing or extra byte.
 */
const histories = readFileSync(new URL('release-0.1.0.txt', import.meta.url), 'utf8')
  .trim()
  .split('\n')
  .map((line) => line.split(' ').map((list) => list.split(',')))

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

const context = { index: 1, offset: 0, term: 1 } as ApplyContext

/** What a member keeps in its sessions, as bytes. */
function reply(machine: CollectionMachine<unknown>, payload: Uint8Array): string {
  const { command, reply: replies } = machine.codecs as { command: Codec<never>; reply: Codec<unknown> }
  return Buffer.from(replies.encode(machine.apply(command.decode(payload), context))).toString('hex')
}

const stateOf = (machine: CollectionMachine<unknown>): string[] => hexOf([...machine.source().items()])

it.each(Object.keys(make))('a %s has the replies and the state of release 0.1.0, to the byte', (kind) => {
  const column = Object.keys(make).indexOf(kind)
  expect(histories).toHaveLength(400)
  for (const [digests, commands] of histories) {
    const machine = make[kind]!(current)
    const replies = commands.map((command) => reply(machine, new Uint8Array(Buffer.from(command, 'base64url'))))
    expect(hash('sha256', JSON.stringify([replies, stateOf(machine)])).slice(0, 6), commands.join()).toBe(digests[column])
  }
})
