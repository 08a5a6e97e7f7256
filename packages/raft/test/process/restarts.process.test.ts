import { setTimeout as pass } from 'node:timers/promises'
import { expect, it, onTestFailed, onTestFinished, vi } from 'vitest'
import { sized, TIME_FACTOR } from '../../../../tools/test/time.ts'
import { LOOPBACK } from '../../../../tools/test/transports.ts'
import { assertHeld } from './held.ts'
import { ProcessGroup } from './processes.ts'
import { ROUNDS, seededBelow } from './rounds.ts'

vi.setConfig({ testTimeout: (60_000 + ROUNDS * 15_000) * TIME_FACTOR })

const [SERVER, CLIENT] = [0, 1]
/** Every order of kills and starts that begins and ends with both members running. */
const ORDERS = [
  [['kill', SERVER], ['start', SERVER]],
  [['kill', CLIENT], ['start', CLIENT]],
  [['kill', SERVER], ['kill', CLIENT], ['start', SERVER], ['start', CLIENT]],
  [['kill', SERVER], ['kill', CLIENT], ['start', CLIENT], ['start', SERVER]],
  [['kill', CLIENT], ['kill', SERVER], ['start', SERVER], ['start', CLIENT]],
  [['kill', CLIENT], ['kill', SERVER], ['start', CLIENT], ['start', SERVER]],
  [['kill', SERVER, CLIENT], ['start', SERVER, CLIENT]],
] // prettier-ignore
/** Number of lines that each running member writes after each step. */
const LINES = 3

it('a server with a disk and a client without one are killed and started in every order: both have all that was acknowledged', async () => {
  // A call may have to wait for the server to restart.
  const group = new ProcessGroup({ listen: LOOPBACK.quic, timeout: '30s', resubmit: true })
  onTestFinished(() => group[Symbol.asyncDispose]())
  onTestFailed(() => console.error(group.members.map((member) => member.child.recentOutput()).join('\n\n')))
  await group.add()
  await group.add({ inMemory: true })
  const { members } = group
  const [below, fates, calls, orders] = [seededBelow('restarts'), new Map(), [] as Promise<unknown>[], []]
  const write = () => {
    for (const member of members)
      for (let n = 0; n < LINES && !member.isOver; n++) {
        const line = `${member === members[SERVER] ? 'server' : 'client'} ${fates.size}`
        fates.set(line, 'under way')
        calls.push(member.execute(line).then((fate) => fates.set(line, fate)))
      }
  }
  /** Waits until both members are in one lineage and hold every write that either of them acknowledged in any lineage. */
  const settle = async () => {
    write()
    await Promise.all(calls.splice(0))
    const agree = () => group.leaderOf(members).then(async () => assertHeld(await group.lines(), fates))
    await vi.waitFor(agree, { timeout: 30_000 * TIME_FACTOR })
    expect(members[SERVER].told.filter(({ surprise }) => surprise)).toEqual([]) // the server never gives way
  }

  await settle()
  for (let round = 0; round < ROUNDS; round++) {
    if (orders.length === 0) orders.push(...ORDERS)
    for (const [what, ...who] of orders.splice(below(orders.length), 1)[0]) {
      if (what === 'kill') await Promise.all(who.map((i) => members[i].kill()))
      else for (const i of who) group.spawn(i)
      write()
      await pass(below(2) * below(sized(300, 1_500)))
    }
    await settle()
  }

  // The server restores the whole state from its disk alone.
  await Promise.all(members.map((member) => member.kill()))
  assertHeld([(await group.spawn(SERVER).state()).lines ?? []], fates)
  expect([...fates.values()].filter((fate) => fate === 'done').length).toBeGreaterThan(6 * ROUNDS)
})
