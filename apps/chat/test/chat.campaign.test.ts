import { spawn } from 'node:child_process'
import type { ChildProcessByStdio } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import type { Readable, Writable } from 'node:stream'
import { fileURLToPath } from 'node:url'
import { randomId } from '@mosaik/node'
import { afterEach, expect, it, vi } from 'vitest'
import { CHECKS_LATENCY, TIME_FACTOR } from '../../../tools/test/time.ts'
import { LEASE_TIMEOUT_MS } from '../src/presence.ts'

vi.setConfig({ testTimeout: 90_000 * TIME_FACTOR })
const PROGRAM = fileURLToPath(new URL('../src/main.ts', import.meta.url))
const running: ChildProcessByStdio<Writable, Readable, null>[] = []

afterEach(() => {
  for (const child of running.splice(0)) child.kill('SIGKILL')
})

type Event = Readonly<Record<string, unknown>> & { readonly event: string }

/** Starts a chat process for one person, with JSON events. */
function person(name: string, network: string, peers: readonly string[]) {
  const flags = [
    '--room',
    'kitchen',
    '--name',
    name,
    '-n',
    network,
    '--no-mdns',
    '--listen',
    '/ip4/127.0.0.1/udp/0/quic-v1',
    '--json',
    '-q',
  ]
  const child = spawn(process.execPath, ['--conditions=@mosaik/source', PROGRAM, ...flags, ...peers.flatMap((peer) => ['-p', peer])], {
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  running.push(child)
  const exited = once(child, 'exit')
  const events: Event[] = []
  const waiting = new Set<() => void>()
  const lines = createInterface({ input: child.stdout }).on('line', (line) => {
    events.push(JSON.parse(line) as Event)
    for (const look of waiting) look()
  })
  const told = (event: string, fields: Record<string, unknown> = {}): Promise<Event> =>
    new Promise((resolve, reject) => {
      const look = (): void => {
        const found = events.find((one) => one.event === event && Object.entries(fields).every(([key, value]) => one[key] === value))
        if (found === undefined) return
        waiting.delete(look)
        resolve(found)
      }
      waiting.add(look)
      lines.once('close', () => reject(new Error(`${name} ended without ${event} ${JSON.stringify(fields)}`)))
      look()
    })
  return { child, events, exited, told, type: (line: string) => child.stdin.write(`${line}\n`) }
}

type Person = ReturnType<typeof person>

/**
 * Checks that a member removed itself from the list. Its lease would last at least half of `LEASE_TIMEOUT_MS` beyond
 * its exit, however slow the machine is.
 */
async function removesItself(name: string, one: Person, others: readonly Person[], ask: () => unknown): Promise<void> {
  const ended = one.exited.then((exit) => ({ exit, at: performance.now() }))
  ask()
  await Promise.all(others.map(({ told }) => told('left', { name })))
  const leftAt = performance.now()
  const { exit, at } = await ended
  expect(exit).toEqual([0, null])
  if (CHECKS_LATENCY) expect(leftAt - at).toBeLessThan(LEASE_TIMEOUT_MS / 2)
}

const addressesOf = async ({ told }: ReturnType<typeof person>): Promise<readonly string[]> =>
  (await told('started'))['addresses'] as readonly string[]

it('delivers messages, shows the history to late joiners, and removes members that leave or are killed', async () => {
  const network = randomId()
  const ann = person('ann', network, [])
  const peers = await addressesOf(ann)
  const bob = person('bob', network, peers)
  ann.type('hello 👋')
  await bob.told('message', { name: 'ann', text: 'hello 👋' })
  bob.type('hi')
  await ann.told('message', { name: 'bob', text: 'hi', history: false })

  const eve = person('eve', network, peers)
  await eve.told('ready')
  expect(eve.events.filter(({ event }) => event === 'message')).toMatchObject([
    { text: 'hello 👋', history: true },
    { text: 'hi', history: true },
  ])
  await Promise.all([ann, bob].map(({ told }) => told('joined', { name: 'eve' })))

  // Piped input is sent before the program leaves.
  const said = Array.from({ length: 50 }, (_, n) => `line ${n}`)
  const dan = person('dan', network, peers)
  dan.child.stdin.end(`${said.join('\n')}\n`)
  expect(await dan.exited).toEqual([0, null])
  await eve.told('message', { text: said.at(-1) })
  expect(eve.events.flatMap(({ event, name, text }) => (event === 'message' && name === 'dan' ? [text] : []))).toEqual(said)

  await removesItself('bob', bob, [ann, eve], () => bob.type('/quit'))

  ann.child.kill('SIGKILL')
  await eve.told('left', { name: 'ann' })
  eve.type('alone')
  await eve.told('message', { name: 'eve', text: 'alone' })
  eve.type('/who')
  expect((await eve.told('who'))['people']).toMatchObject([{ name: 'eve' }])

  eve.child.kill('SIGTERM')
  expect(await eve.exited).toEqual([0, null])
})

it('leaves at once on a signal, even with unsent input', async () => {
  const network = randomId()
  const ann = person('ann', network, [])
  const bob = person('bob', network, await addressesOf(ann))
  await Promise.all([ann.told('joined', { name: 'bob' }), bob.told('joined', { name: 'ann' })])
  bob.child.stdin.on('error', () => {}) // the program exits without reading all input
  bob.child.stdin.write(Array.from({ length: 50_000 }, (_, n) => `${n}\n`).join(''))
  await ann.told('message', { name: 'bob' })

  await removesItself('bob', bob, [ann], () => bob.child.kill('SIGTERM'))
})

it('removes itself from every member list on a signal', async () => {
  const network = randomId()
  const ann = person('ann', network, [])
  const peers = await addressesOf(ann)
  const people = [ann, person('bob', network, peers), person('eve', network, peers)]
  await Promise.all(people.flatMap(({ told }) => ['ann', 'bob', 'eve'].map((name) => told('joined', { name }))))
  // The first member is most likely the leader, so the others also have to elect a new one.
  const [first, ...others] = people
  await removesItself('ann', first!, others, () => first!.child.kill('SIGTERM'))
})
