import { crc32 } from 'node:zlib'
import { MosaikError } from '@mosaik/core'
import { describe, expect, it, vi } from 'vitest'
import { sized, TIME_FACTOR } from '../../../../tools/test/time.ts'
import { MAX_CALLS } from '../../src/driver/calls/pending-proposals.ts'
import { simGroup } from '../../src/testing/sim-group.ts'
import type { SimGroup, SimGroupOptions, SimMember } from '../../src/testing/sim-group/types.ts'
import { Journal } from './world.ts'

vi.setConfig({ testTimeout: 60_000 * TIME_FACTOR })

const MIB = 1024 * 1024
/** Number of commands in the largest possible batch, if each has 252 encoded bytes and a length prefix. */
const FULL_BATCH = 65_536
const TIMEOUT = { timeout: '10m' } as const

/** Replaces a long line in the state by a digest, so that snapshots and comparisons do not copy megabytes. */
const digest = (text: string): string => (text.length <= 256 ? text : `${text.slice(0, 8)} ${text.length} ${crc32(text)}`)

class Digests extends Journal {
  override apply(text: string): number {
    return super.apply(digest(text))
  }
}

const machine = (): Journal => new Digests()
const twoVoters = (seed: string, options: Partial<SimGroupOptions<Journal>> = {}): Promise<SimGroup<Journal>> =>
  simGroup({ machine, members: 2, seed, latency: { min: 1, max: 4 }, ...options })

/** A network that delivers 16 MiB before a retry is due, for tests that are not about retries. */
const QUICK = { latency: { min: 0.1, max: 0.2 }, bandwidth: 1e9 }

/** Returns a line that starts with its number and has `bytes` bytes when encoded. */
function line(number: number, bytes: number): string {
  const head = bytes <= 257 ? 2 : bytes <= 65_538 ? 3 : 5
  return `${number} `.padEnd(bytes - head, '.')
}

const lines = (count: number, bytes: number): string[] => Array.from({ length: count }, (_, i) => line(i, bytes))

type Node = SimMember<Journal>

async function pair(world: SimGroup<Journal>): Promise<{ leader: Node; follower: Node }> {
  const leader = await world.settled()
  return { leader, follower: world.members.find((node) => node !== leader) as Node }
}

async function executeAll({ group }: Node, commands: readonly string[]): Promise<void> {
  await Promise.all(commands.map((command) => group.execute(command, TIMEOUT)))
}

/** Compares lines without `toEqual`, which would print megabytes on failure. */
function expectLong(found: readonly string[], expected: readonly string[]): void {
  expect(found.length).toBe(expected.length)
  expect(found.findIndex((one, i) => one !== expected[i])).toBe(-1)
}

async function expectLines(world: SimGroup<Journal>, expected: readonly string[]): Promise<void> {
  expectLong((await world.converged()).machine.lines, expected.map(digest))
}

describe('calls of one iteration are applied once and in order, whatever their total size', () => {
  it.each([...sized([], [['forty of 1 MiB', 40, MIB]]), ['three of 16 MiB', 3, 16 * MIB]])(
    '%s, at a follower',
    async (what, count, bytes) => {
      await using world = await twoVoters(what)
      const { leader, follower } = await pair(world)
      const commands = [...lines(count, bytes), 'small']
      await world.run(executeAll(follower, commands))
      await expectLines(world, commands)
      // Commands in flight are not resent over and over, so the log has little more than one entry per command.
      expect(leader.group.committed.value).toBeLessThan(20 + 2 * count)
    },
  )

  it('seventeen of 1 MiB, which make a state larger than any message', async () => {
    await using world = await twoVoters('seventeen of 1 MiB', { machine: () => new Journal() })
    const { leader, follower } = await pair(world)
    const commands = [...lines(17, MIB), 'small']
    await world.run(executeAll(follower, commands))
    expectLong((await world.converged()).machine.lines, commands)
    expect(leader.group.committed.value).toBeLessThan(20 + 2 * 17)
  })

  it('the maximum number of pending 256-byte calls, when a leader appears', async () => {
    await using world = await twoVoters('waiting')
    const third = await world.add()
    await world.settled()
    const heal = world.partition(third)
    await world.run(third.group.when.offline())
    const commands = lines(MAX_CALLS, 256)
    const calls = executeAll(third, commands)
    heal()
    const others = world.members.slice(0, 2).map(async ({ group }, i) => {
      for (let j = 0; j < 20; j++) await group.execute(`${i} meanwhile ${j}`, TIMEOUT)
    })
    await world.run(Promise.all([calls, ...others]))
    const found = (await world.converged()).machine.lines
    expectLong(
      found.filter((one) => !one.includes('meanwhile')),
      commands,
    )
    expect(new Set(found.filter((one) => one.includes('meanwhile'))).size).toBe(40)
    expect(found.length).toBe(commands.length + 40)
  })
})

it('a backlog that the leader cannot commit for a while is proposed again', async () => {
  const consensus = { preset: 'fast', electionTimeout: '5s', forwardTimeout: '100ms' } as const
  await using cluster = await simGroup({ machine, members: 3, observers: 1, seed: 'again', consensus })
  const leader = await cluster.leader()
  const observer = cluster.members[3]!
  const heal = cluster.partition(
    leader,
    cluster.members.filter((member) => member !== leader && member !== observer),
  )
  const commands = lines(24, MIB)
  const calls = Promise.all(commands.map((command) => observer.group.execute(command, TIMEOUT)))
  await cluster.pass('1s')
  heal()
  await cluster.run(calls)
  await expectLines(cluster, commands)
})

it('calls at the leader that exceed one log write survive a power cut', async () => {
  await using cluster = await twoVoters('power', { ...QUICK, storage: 'durable' })
  const { group } = await cluster.leader()
  const commands = lines(5, 16 * MIB - 1024)
  await cluster.run(Promise.all(commands.map((command) => group.execute(command, TIMEOUT))))
  for (const member of cluster.members) cluster.cutPower(member)
  for (const member of cluster.members) await cluster.restart(member)
  await expectLines(cluster, commands)
})

describe('a batch', () => {
  it.each(sized(['follower'], ['leader', 'follower']))('that just fits arrives, at the %s, as does a command of 16 MiB', async (where) => {
    await using world = await twoVoters(`fits ${where}`, QUICK)
    const { [where]: node } = await pair(world)
    const batch = lines(FULL_BATCH, 252)
    const { replies } = await world.run(node.group.executeMany(batch, TIMEOUT))
    expect([replies.length, replies.at(-1)]).toEqual([FULL_BATCH, FULL_BATCH])
    const single = line(0, 16 * MIB)
    await world.run(node.group.execute(single, TIMEOUT))
    await expectLines(world, [...batch, single])
  })

  it.each([
    ['a byte too large', () => [...lines(FULL_BATCH - 1, 252), line(FULL_BATCH, 253)]],
    ['of small commands, too large with their lengths', () => lines(100_000, 167)],
    ['of too many commands', () => new Array<string>(1_048_577).fill('')],
  ])('%s is refused, handed back, and disturbs nobody', async (_, batchOf) => {
    await using world = await twoVoters('refused')
    const { leader, follower } = await pair(world)
    const batch = batchOf()
    for (const { group } of [leader, follower]) {
      const error = await world.run(group.executeMany(batch).catch((thrown: unknown) => thrown))
      expect(MosaikError.is(error, 'ERR_TOO_LARGE') && error.commands === batch).toBe(true)
      await world.run(group.execute('after'))
    }
    await expectLines(world, ['after', 'after'])
  })
})
