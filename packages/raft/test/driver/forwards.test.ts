import { canonical, type Clock, generateSecretKey, peerIdOf, seededPrng, uniqueId } from '@mosaik/core'
import { expect, test } from 'vitest'
import type { BondingOptions, Bonds, GroupTransport } from '../../src/bond/types.ts'
import type { Incarnation } from '../../src/driver/context.ts'
import { createIncarnation } from '../../src/driver/member/incarnation.ts'
import { groupKey } from '../../src/group-key.ts'
import type { Effect } from '../../src/logic/effects.ts'
import { entryCountOf } from '../../src/logic/entry.ts'
import type { Message, Proposal } from '../../src/logic/messages.ts'
import { groupSettings } from '../../src/options.ts'
import { memoryLog } from '../../src/storage/memory-log.ts'
import { decodeMessage, encodeMessage } from '../../src/wire/message-codec.ts'
import { stubContext } from './context.ts'

const MIB = 1024 * 1024
const INCARNATION = '0011223344556677'
const [me, leader] = [peerIdOf(generateSecretKey()), peerIdOf(generateSecretKey())]

function commands(number: number, session: string, bytes = 1): Proposal {
  return { id: number, data: { kind: 'commands', session, number, lowWater: 1, payloads: [new Uint8Array(bytes)] } }
}

function namesOf({ id, data, again }: Proposal): string[] {
  return Array.from({ length: entryCountOf(data) }, (_, i) => `${data.session}${id + i}${again === true && i === 0 ? '!' : ''}`)
}

/** Creates a follower whose frames reach the leader only if they fit into `room` bytes. */
async function follower() {
  const store = memoryLog()
  await store.open()
  const turns: (() => void)[] = []
  const arrived: string[][] = []
  let options: BondingOptions | undefined
  const rig = { room: Number.POSITIVE_INFINITY, lost: 0, arrived, propose }
  const membership = {
    setStatus: () => {},
    setEmpty: () => {},
    send: (_, bytes) => {
      const message = decodeMessage(bytes)
      if (message.type !== 'forward') return true
      if (bytes.length > rig.room) return false
      arrived.push(message.proposals.flatMap(namesOf))
      return true
    },
  } as Pick<GroupTransport, 'send' | 'setStatus'> as GroupTransport
  const bonds = { join: (given: BondingOptions) => ((options = given), membership), heard: () => new Map() } as unknown as Bonds
  const clock = { turn: (task: () => void) => void turns.push(task), monotonic: () => 0, after: () => () => {} } as unknown as Clock
  const key = groupKey('forwards')
  const settings = groupSettings({ key }, false)
  const env = {
    machine: { profile: {} },
    me,
    key,
    settings,
    clock,
    prng: seededPrng('forwards'),
    bonds,
    catalog: { value: new Map() },
    isBootstrapping: () => false,
    isIsolated: () => false,
    memory: () => ({ use: 0 }),
    store,
  }
  const parts = {
    onStep: () => {},
    compareQuorum: () => {},
    preference: 'normal',
    executor: { execute: (effect: Effect, { writer }: Incarnation) => effect.type === 'persist' && writer.persist(effect) },
    calls: { markRetry: () => void rig.lost++ },
    restorer: {},
    snapshots: { describe: () => ({}), room: { use: 0, onWritten: () => {} } },
    leadership: { bondStarted: () => {} },
    contributor: { lost: () => {} },
    fail: (error: Error) => expect(error).toBeUndefined(),
  }
  const incarnation = createIncarnation(stubContext(env, parts), INCARNATION, undefined)
  const empty = {
    type: 'append',
    lineage: uniqueId('lineage'),
    term: 1,
    incarnation: INCARNATION,
    previous: { term: 0, index: 0 },
  } as const
  options?.onUp(leader, canonical({ incarnation: INCARNATION }))
  options?.onStatus(leader, Uint8Array.of(5))
  options?.onFrame(leader, encodeMessage({ ...empty, entries: [], commit: 0 } as Message), 'bulk')
  turn()
  await new Promise(setImmediate) // let its writes become durable, so that no message is held back
  turn()
  expect(incarnation.core.state.leader).toBe(leader)
  return rig

  function turn(): void {
    for (const task of turns.splice(0)) task()
  }

  function propose(...proposals: Proposal[]): void {
    incarnation.runner.propose(proposals)
    turn()
  }
}

test('after a forward is lost, later proposals of its session are held back until the retry', async () => {
  const rig = await follower()
  rig.propose(commands(1, 'a'), commands(2, 'a'))
  expect(rig.arrived.splice(0)).toEqual([['a1', 'a2']])
  rig.room = MIB / 2
  rig.propose(commands(3, 'a', 2 * MIB), commands(4, 'a'), commands(9, 'b'))
  expect(rig.arrived.splice(0)).toEqual([['b9']])
  expect(rig.lost).toBe(2)
  rig.propose(commands(5, 'a'))
  expect([rig.arrived.splice(0), rig.lost]).toEqual([[], 3])
  rig.room = Number.POSITIVE_INFINITY
  rig.propose(commands(10, 'b'))
  rig.propose({ ...commands(3, 'a', 2 * MIB), again: true }, commands(4, 'a'), commands(5, 'a'))
  rig.propose(commands(6, 'a'))
  expect(rig.arrived).toEqual([['b10'], ['a3!'], ['a4', 'a5'], ['a6']])
  expect(rig.lost).toBe(3)
})
