import { cbor } from '@mosaik/core'
import { expect, it } from 'vitest'
import { GuardedMachine } from '../src/driver/machine/guarded-machine.ts'
import type { CommandsData, Entry } from '../src/logic/entry.ts'
import { simGroup } from '../src/testing/sim-group.ts'
import type { StateMachine } from '../src/types.ts'
import { compactEntryData, decodeEntryData, encodeEntryData } from '../src/wire/entry-codec.ts'
import { decodeReplication, encodeReplication } from '../src/wire/replication-codec.ts'
import { CommandSealer } from '../src/wire/run-codec.ts'
import { Journal } from './group/world.ts'

const fillsItsBuffer = (bytes: Uint8Array): boolean => bytes.length === bytes.buffer.byteLength
const textsOf = ({ payloads }: CommandsData): string[] => payloads.map((payload) => Buffer.from(payload).toString())

it('an entry keeps one buffer of its own size, whether it was proposed or received', () => {
  const texts = ['one', '', 'three', 'four', 'five'.repeat(2_000)]
  const proposed = new CommandSealer()
    .seal(
      'a.1',
      1,
      1,
      texts.map((text) => Buffer.from(text)),
    )
    .open()
  const frame = Buffer.concat([Buffer.alloc(10_000), encodeEntryData(proposed)])
  const received = decodeEntryData(frame.subarray(10_000)) as CommandsData
  frame.fill(0)
  for (const data of [proposed, received]) {
    expect(fillsItsBuffer(encodeEntryData(data))).toBe(true)
    expect(data.payloads.every(({ buffer }) => buffer === encodeEntryData(data).buffer)).toBe(true)
    expect(textsOf(data)).toEqual(texts)
    compactEntryData(data)
    expect(data.payloads[0], 'an applied batch keeps no views').not.toBe(data.payloads[0])
    expect(textsOf(data)).toEqual(texts)
  }
  expect(fillsItsBuffer(encodeEntryData({ kind: 'session-open', session: 'a.1' }))).toBe(true)
})

it('the entries of a received frame share one copy of it, and keep nothing else', () => {
  const sealer = new CommandSealer()
  const texts = Array.from({ length: 50 }, (_, i) => `command ${i}`)
  const batches = texts.map((text) => sealer.seal('a.1', 1, 1, [Buffer.from(text)]).open())
  expect(batches.flatMap(textsOf)).toEqual(texts)
  const entries = batches.map((data, i) => ({ index: i + 1, term: 1, data }))
  const envelope = { lineage: undefined, term: 1, incarnation: '0'.repeat(16) }
  const frame = encodeReplication({ type: 'append', ...envelope, previous: { term: 0, index: 0 }, commit: 0, entries }) as Uint8Array
  const chunk = Buffer.concat([Buffer.alloc(60_000), frame])
  const received = (decodeReplication(chunk.subarray(60_000)) as { entries: readonly Entry[] }).entries
  chunk.fill(0)
  expect(received.flatMap(({ data }) => textsOf(data as CommandsData))).toEqual(texts)
  const buffers = new Set(received.map(({ data }) => encodeEntryData(data).buffer))
  expect([...buffers].map(({ byteLength }) => byteLength)).toEqual([frame.length])
})

it('a reply that a session remembers keeps one buffer of its own size', () => {
  const host = new GuardedMachine({ name: 'echo', apply: (command) => ({ command }), query: () => 0, snapshot: () => 0, install: () => {} })
  expect(fillsItsBuffer(host.encodeReply(host.apply(cbor().encode('hello'), {} as never)))).toBe(true)
})

it('neither a caller nor a machine can change a command in the log', async () => {
  const machine = (): StateMachine<Uint8Array, null, number[], null, number[]> => {
    let seen: number[] = []
    return {
      name: 'scribbler',
      codecs: { command: { encode: (bytes) => bytes, decode: (bytes) => bytes } },
      apply: (bytes) => (seen.push(...bytes), bytes.fill(9), null),
      query: () => seen,
      snapshot: () => seen,
      install: (state) => void (seen = state),
    }
  }
  await using cluster = await simGroup({ seed: 1, members: 1, machine })
  const command = Buffer.from([1, 2])
  const applied = cluster.members[0]?.group.execute(command) as Promise<unknown>
  command.fill(7)
  await cluster.world.settle(applied)
  const late = await cluster.add()
  expect((await cluster.world.settle(late.group.query(null))).result).toEqual([1, 2])
})

it('retention.resubmitBytes limits the log that a store keeps for resubmit', async () => {
  const kept = async (resubmitBytes: number): Promise<number> => {
    await using cluster = await simGroup({ seed: 1, members: 0, machine: () => new Journal() })
    const { group, groups } = await cluster.add({ resubmit: true, retention: { entries: 4, resubmitBytes } })
    for (let i = 0; i < 100; i++) {
      await cluster.world.settle(group.execute('line'))
      await cluster.world.run(10) // snapshots take time
    }
    const store = groups.describe()[0]?.store
    return (store?.last.index ?? 0) - (store?.first ?? 0)
  }
  expect(await kept(1_000_000)).toBeGreaterThan(100)
  expect(await kept(2_000)).toBeLessThan(40)
})
