import { uniqueId } from '@mosaik/core'
import type { GroupId, NetworkId } from '@mosaik/core'
import { expect, test } from 'vitest'
import { GuardedMachine } from '../../src/driver/machine/guarded-machine.ts'
import { GuardedMemory } from '../../src/driver/snapshot/guarded-memory.ts'
import type { ApplyContext, StateMachine } from '../../src/index.ts'

const context: ApplyContext = { index: 1, offset: 0, term: 1, groupId: uniqueId('g') as GroupId, networkId: uniqueId('n') as NetworkId }

class Done {}

/** Hosts a machine with default codecs that replies with an instance of a class without properties. */
function hostOf(commands: unknown[]): GuardedMachine {
  const machine: StateMachine<unknown, unknown, unknown> = {
    name: 'plain',
    apply: (command) => (commands.push(command), new Done()),
    query: () => undefined,
    snapshot: () => ({ commands, at: 2n ** 40n }),
    install: () => {},
  }
  return new GuardedMachine(machine)
}

test('reads commands, and writes replies and states, as members of the first release do', () => {
  const commands: unknown[] = []
  const host = hostOf(commands)
  const reply = host.apply(Buffer.from('1b0000010000000000', 'hex'), context)
  expect(commands).toEqual([2n ** 40n])
  expect(host.openReply(reply)).toEqual({})
  const [[, state] = []] = new GuardedMemory(host).source().items()
  expect(Buffer.from(state ?? []).toString('hex')).toContain('6261741b0000010000000000')
})

test('refuses a command that would lose its content, and keeps bigints and numbers apart', () => {
  const commands: unknown[] = []
  const host = hostOf(commands)
  expect(() => host.encodeCommands([{ total: Promise.resolve(1) }])).toThrow('cannot be sent: value.total is a Promise')
  const given = [2n ** 40n, 2 ** 40, [5n, new Date(5)]]
  for (const payload of host.encodeCommands(given)) host.apply(payload, context)
  expect(commands).toStrictEqual(given)
})
