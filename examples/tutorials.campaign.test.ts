import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, describe, expect, it, vi } from 'vitest'
import { TIME_FACTOR } from '../tools/test/time.ts'
import { killAll, start } from '../tools/test/terminal.ts'
import type { Terminal } from '../tools/test/terminal.ts'

// Several processes start one after the other, each of which loads all sources.
vi.setConfig({ testTimeout: 90_000 * TIME_FACTOR })

const room = mkdtempSync(join(tmpdir(), 'mosaik-tutorial-'))
vi.stubEnv('TMPDIR', room) // members keep their logs in this directory

afterEach(killAll)
afterAll(() => rmSync(room, { recursive: true, maxRetries: 10 }))

// Tutorial programs that exit on their own are run by the test of all pages' programs.
describe('what the tutorials say of several terminals', () => {
  it('streams: a display continues when a sensor is killed, and receives from a new one', async () => {
    const display = start('examples/tutorials/streams/display.ts')
    const sensor = async (): Promise<{ terminal: Terminal; name: string }> => {
      const terminal = start('examples/tutorials/streams/sensor.ts')
      return { terminal, name: await terminal.next(/^sensor (\w+) /m) }
    }
    const shown = (name: string): Promise<string> => display.next(new RegExp(`^${name}: 2[0-4] °C$`, 'm'))
    const [first, second] = await Promise.all([sensor(), sensor()])
    await shown(first.name)
    await shown(second.name)
    first.terminal.kill()
    for (let i = 0; i < 5; i++) await shown(second.name)
    await shown((await sensor()).name)
  })

  it('functions: a handler finishes its call on Ctrl+C, and a killed one leaves its call in doubt', async () => {
    const handler = (): Terminal => start('examples/tutorials/functions/handler.ts')
    const [leaving, caller] = [handler(), start('examples/tutorials/functions/caller.ts')]
    const outcome = (order: string): Promise<string> => caller.first(new RegExp(`^order ${order} (.*)$`, 'm'))
    const finished = await leaving.first(/^charging order (\d+)$/m)
    leaving.interrupt()
    expect(await outcome(finished)).toBe(`was charged by ${await leaving.first(/^(\w+) is ready$/m)}`)
    expect(await leaving.ended).toBe(0)

    const killed = handler()
    await killed.first(/^charging order/m)
    killed.kill()
    const doubtful = Number(await caller.first(/^order (\d+) may have been charged$/m))
    expect(doubtful).toBeGreaterThan(Number(finished))
    expect(Number(await handler().first(/^charging order (\d+)$/m))).toBe(doubtful + 1)
    caller.interrupt()
    expect(await caller.ended).toBe(0)
  })

  it('leader: a worker that leaves or is killed is followed by another, with a greater token', async () => {
    const workers = new Set(Array.from({ length: 3 }, () => start('examples/recipes/one-task.ts')))
    await Promise.all(Array.from(workers, (worker) => worker.first(/ is ready$/m)))
    const nextLeader = async (): Promise<{ worker: Terminal; token: number }> => {
      const leader = await Promise.any(
        Array.from(workers, async (worker) => ({ worker, token: Number(await worker.first(/ works with token (\d+)$/m)) })),
      )
      workers.delete(leader.worker)
      return leader
    }
    const first = await nextLeader()
    first.worker.interrupt()
    expect(await first.worker.ended).toBe(0)
    const second = await nextLeader()
    second.worker.kill()
    expect(second.token).toBeGreaterThan(first.token)
    expect((await nextLeader()).token).toBeGreaterThan(second.token)
  })

  it('queue: a job whose worker is killed is done by another one', async () => {
    const workers = Array.from({ length: 2 }, () => start('examples/tutorials/queue/worker.ts'))
    start('examples/tutorials/queue/add.ts', 'sweep')
    const busy = await Promise.any(workers.map(async (worker) => (await worker.first(/ does sweep$/m), worker)))
    busy.kill()
    // The job may have crashed its worker, so it waits until that one is replaced.
    const others = [...workers.filter((worker) => worker !== busy), start('examples/tutorials/queue/worker.ts')]
    const other = await Promise.any(others.map(async (worker) => (await worker.first(/ does sweep$/m), worker)))
    other.interrupt()
    expect(await other.ended).toBe(0)
  })

  it('groups: two members continue without their leader, it returns, and the count survives a full restart', async () => {
    const counts: number[] = []
    const count = async (member: Terminal): Promise<void> => void counts.push(Number(await member.next(/counted to (\d+)$/m)))
    const members = together()
    await Promise.all([...members.values()].map(count))
    const leader = await Promise.any([...members].map(async ([name, { first }]) => (await first(/\(leader\)/), name)))
    members.get(leader)?.kill()
    members.delete(leader)
    const others = [...members.values()]
    for (let i = 0; i < 3; i++) await Promise.all(others.map(count))
    members.set(leader, member(leader))
    await Promise.all([...members.values()].map(count))
    const before = Math.max(...counts)
    killAll()
    const again = together()
    await Promise.all([...again.values()].map(count))
    expect(new Set(counts).size).toBe(counts.length)
    expect(Math.min(...counts.slice(-3))).toBeGreaterThan(before)
  })
})

function member(...args: readonly string[]): Terminal {
  return start('examples/tutorials/groups/member.ts', ...args)
}

/** Starts the three members as the page does. */
function together(): Map<string, Terminal> {
  return new Map(['ann', 'bob', 'eve'].map((name) => [name, member(name)]))
}
