import { fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createMockTee } from '@mosaik/tee/testing'
import { expect, it, vi } from 'vitest'
import { latencyBound, sized, TIME_FACTOR } from '../../../tools/test/time.ts'

vi.setConfig({ testTimeout: 60_000 * TIME_FACTOR })

const [A, B] = ['a1'.repeat(48), 'b2'.repeat(48)]
const PATIENCE = { timeout: 20_000 * TIME_FACTOR }
const ELECTION_MS = 2_000

function createFleet(cleanup: AsyncDisposableStack) {
  const { path } = cleanup.use(mkdtempDisposableSync(join(tmpdir(), 'mosaik-images-')))
  const vendor = Buffer.from(createMockTee().vendor).toString('hex')
  const writes = { acknowledged: [] as string[], longest: 0 }
  const addresses = new Set<string>()

  /** Starts a member on the disk of this name, or an observer without one. */
  async function start(image: string, accepts: string[], disk?: string) {
    const rulesVersion = image === A && disk !== undefined ? 0 : 1
    const options = { image, accepts, rulesVersion, vendor, dataDir: disk && join(path, disk), bootstrap: [...addresses] }
    const child = fork(join(import.meta.dirname, 'support/ledger-guest.ts'), [JSON.stringify(options)], {
      execArgv: ['--conditions=@mosaik/source'],
    })
    const exited = once(child, 'exit')
    const kill = async () => {
      child.kill('SIGKILL')
      await exited
    }
    cleanup.defer(kill)
    child.on('message', ({ acknowledged, ms, result }: { acknowledged?: string; ms: number; result: unknown }) => {
      if (acknowledged === undefined) return void child.emit('result', result)
      writes.acknowledged.push(acknowledged)
      writes.longest = Math.max(writes.longest, ms)
    })
    const ask = async (name: string, argument?: unknown) => {
      child.send([name, argument])
      return (await Promise.race([once(child, 'result'), exited.then(() => Promise.reject(new Error(`a guest exited in ${name}`)))]))[0]
    }
    const address: string = await ask('address')
    addresses.add(address)
    const stop = async () => {
      addresses.delete(address)
      await ask('rest')
      await ask('close')
      await kill()
    }
    return { ask, stop }
  }
  const load = () => expect.poll(() => writes.acknowledged.length, PATIENCE).toBeGreaterThan(writes.acknowledged.length + sized(200, 5_000))
  return { start, load, writes }
}

it('three attested members under load move to an image that they did not know, change their rules, and shut out the old one', async ({
  annotate,
}) => {
  await using cleanup = new AsyncDisposableStack()
  const { start, load, writes } = createFleet(cleanup)
  const members = [await start(A, [A], '0'), ...(await Promise.all([start(A, [A], '1'), start(A, [A], '2')]))]
  const all = (name: string, argument?: unknown) => Promise.all(members.map(({ ask }) => ask(name, argument)))
  // This guest of A knows the new rules too, so that only the policy keeps it out.
  const guest = await start(A, [A, B])
  await Promise.all([all('ready'), guest.ask('ready')])
  await all('write')
  await load()

  await all('accept', [A, B])
  for (const [i, old] of members.entries()) {
    await old.stop()
    const member = (members[i] = await start(B, [A, B], String(i)))
    await member.ask('ready')
    await member.ask('write')
    await load()
  }
  await members[0]!.ask('upgrade')
  await load()
  expect((await guest.ask('entries')).at(-1)).toMatch(/rules 1$/)

  const began = performance.now()
  await Promise.all([all('accept', [B]), guest.ask('dropped')])
  const droppedAfter = performance.now() - began
  const late = await start(A, [A, B])
  const held = await guest.ask('held')
  await expect.poll(() => late.ask('whyNotReady'), PATIENCE).toMatch(/refuses this node.*wrong-measurement/)
  await load()
  await all('rest')
  expect([await guest.ask('held'), await late.ask('held')]).toEqual([held, 0])

  const [first, ...others]: string[][] = await all('entries')
  expect(others).toEqual([first, first])
  expect(first!.toSorted()).toEqual(writes.acknowledged.toSorted())
  expect(first![0]).toMatch(/rules 0$/)
  latencyBound(writes.longest, ELECTION_MS / 2)
  latencyBound(droppedAfter, 500)
  await annotate(
    `${first!.length} writes, the longest in ${Math.round(writes.longest)} ms; A was dropped in ${Math.round(droppedAfter)} ms`,
  )
})
