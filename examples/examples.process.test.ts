import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, describe, expect, it, vi } from 'vitest'
import { TIME_FACTOR } from '../tools/test/time.ts'
import { addressOf, killAll, start } from '../tools/test/terminal.ts'
import type { Terminal } from '../tools/test/terminal.ts'

// Several processes start one after the other, each of which loads all sources.
vi.setConfig({ testTimeout: 60_000 * TIME_FACTOR })

const directory = mkdtempSync(join(tmpdir(), 'mosaik-examples-'))
vi.stubEnv('TMPDIR', directory) // members keep their logs in this directory

afterEach(killAll)
afterAll(() => rmSync(directory, { recursive: true, maxRetries: 10 }))

// The tests that run the pages' commands check that the examples do what the pages describe.
describe('the examples', () => {
  it('connect through a bootstrap node over TCP', async () => {
    const bootstrap = start('apps/bootstrap/src/main.ts', '--network-id', 'my-app', '--listen', '/ip4/127.0.0.1/tcp/0')
    const address = await addressOf(bootstrap)
    const [one, other] = [start('examples/tutorials/bootstrap/ticks.ts', address), start('examples/tutorials/bootstrap/ticks.ts', address)]
    const [here, there] = await Promise.all([one.next(/^(\S+) says \d+/m), other.next(/^(\S+) says \d+/m)])
    expect(here).not.toBe(there)
  })

  it("share the README's Map between two terminals, and keep it while one of them restarts", async () => {
    const ann = start('examples/visits.ts', 'ann')
    await ann.first(/^\{ ann: 1 \}$/m)
    const bob = start('examples/visits.ts', 'bob')
    await Promise.all([ann, bob].map((terminal) => terminal.first(/^\{ ann: 1, bob: 1 \}$/m)))
    ann.interrupt()
    expect(await ann.ended).toBe(0)
    await start('examples/visits.ts', 'ann').first(/^\{ ann: 2, bob: 1 \}$/m)
  })

  it('leave on Ctrl+C', async () => {
    const terminal = start('examples/tutorials/collections/prices.ts')
    await terminal.first(/ sells at /)
    // Runners such as pnpm forward a signal that the terminal has already sent. The second signal must not abort the shutdown.
    terminal.interrupt()
    terminal.interrupt()
    expect(await terminal.ended).toBe(0)
  })

  it('report a node that is killed', async () => {
    const [watching, killed] = [start('examples/tutorials/discovery/events.ts'), start('examples/tutorials/discovery/events.ts')]
    const peer = await watching.first(/^(\w+) has joined$/m)
    killed.kill()
    expect(await watching.first(/^(\w+) is unreachable$/m)).toBe(peer)
  })

  it('share one counter, and continue when one is killed', async () => {
    const members = ['ann', 'bob', 'eve'].map((name) => start('examples/tutorials/groups/member.ts', name))
    const counts: number[] = []
    const count = async (member: Terminal, times: number): Promise<void> => {
      for (let i = 0; i < times; i++) counts.push(Number(await member.next(/counted to (\d+)/)))
    }
    await Promise.all(members.map((member) => count(member, 3)))
    members[0]?.kill()
    await Promise.all(members.slice(1).map((member) => count(member, 10)))
    expect(new Set(counts).size).toBe(counts.length)
  })
})
