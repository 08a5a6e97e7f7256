import { spawn } from 'node:child_process'
import { EventEmitter, once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { TIME_FACTOR } from '../../../../tools/test/time.ts'
import type { EndpointOptions } from '../../src/index.ts'
import { publicAddress, type Lab } from './lab.ts'

const PROGRAM = new URL('peer.ts', import.meta.url)
const LISTEN = ['/ip4/0.0.0.0/udp/4001/quic-v1', '/ip4/0.0.0.0/tcp/4001']

/** An endpoint in a process of its own, on a host of the lab. */
export interface Peer {
  readonly id: string
  readonly addresses: readonly string[]
  /** The lines that the peer has logged. */
  readonly lines: readonly string[]
  /** Logs `reached <peer>` or `failed: …`. */
  connect(address: string): void
  /** Sends bytes to a peer and waits until they are back. */
  echo(id: string): Promise<void>
  /** Keeps the connection to a peer busy from now on, and logs `round trips [ms, …]`. */
  rally(id: string): void
  /** Blocks the peer's event loop until this file exists. */
  blockUntil(file: string): void
  signal(name: NodeJS.Signals): void
  /** Waits until `holds` is true of this peer. */
  until(what: string, holds: (peer: Peer) => boolean, ms?: number): Promise<void>
  /** Kills the process with SIGKILL. */
  kill(): Promise<void>
}

type Message = { readonly id?: string; readonly addresses?: readonly string[]; readonly line?: string }

export const startPeer = (lab: Lab, host: string, options: EndpointOptions = {}): Promise<Peer> =>
  startProgram(lab, host, PROGRAM, JSON.stringify({ listen: LISTEN, ...options }))

/** Runs a program that sends its parent the same messages as `peer.ts`. */
export async function startProgram(lab: Lab, host: string, program: URL, argument: string, env: NodeJS.ProcessEnv = {}): Promise<Peer> {
  const [command, ...args] = [...lab.on(host), process.execPath, '--conditions=@mosaik/source', fileURLToPath(program), argument]
  const child = spawn(command!, args, { stdio: ['ignore', 'inherit', 'inherit', 'ipc'], env: { ...process.env, ...env } })
  const news = new EventEmitter().setMaxListeners(0)
  const known = { id: '', addresses: [] as readonly string[], lines: [] as string[] }
  child.on('message', ({ id, addresses, line }: Message) => {
    known.id = id ?? known.id
    known.addresses = addresses ?? known.addresses
    if (line !== undefined) known.lines.push(line)
    news.emit('news')
  })
  child.on('exit', () => news.emit('news'))
  const peer: Peer = {
    get id() {
      return known.id
    },
    get addresses() {
      return known.addresses
    },
    lines: known.lines,
    connect: (address) => void child.send({ connect: address }),
    rally: (id) => void child.send({ rally: id }),
    blockUntil: (file) => void child.send({ blockUntil: file }),
    signal: (name) => void child.kill(name),
    async echo(id) {
      const before = known.lines.length
      child.send({ echo: id })
      await peer.until(`an echo from ${id}`, ({ lines }) => lines.indexOf(`1000 bytes came back from ${id}`, before) !== -1)
    },
    async until(what, holds, ms = 15_000) {
      const signal = AbortSignal.timeout(ms * TIME_FACTOR)
      while (!holds(peer)) {
        const isAlive = child.exitCode === null && child.signalCode === null
        if (isAlive) await once(news, 'news', { signal }).catch(() => undefined)
        if (signal.aborted || !isAlive)
          throw new Error([`${host}: waited in vain for ${what}`, ...known.addresses, ...known.lines].join('\n'))
      }
    },
    async kill() {
      if (child.exitCode === null && child.signalCode === null && child.kill('SIGKILL')) await once(child, 'exit')
    },
  }
  lab.ending.push(peer.kill)
  await peer.until('its start', ({ id }) => id !== '', 60_000)
  return peer
}

/** A relay on the lab's first host. */
export const startRelay = (lab: Lab): Promise<Peer> => startPeer(lab, 'relay', { relay: { serve: true } })

/**
 * Starts peers on these hosts, each with a reservation at the relay: over QUIC, or over TCP if the host's name says so.
 */
export async function startBehind(lab: Lab, relay: Peer, hosts: readonly string[]): Promise<Peer[]> {
  const servers = (host: string): string[] => {
    const start = `/ip4/${publicAddress(1)}/${host.startsWith('tcp') ? 'tcp' : 'udp'}/`
    return relay.addresses.filter((address) => address.startsWith(start))
  }
  const peers = await Promise.all(hosts.map((host) => startPeer(lab, host, { relay: { servers: servers(host) } })))
  await Promise.all(peers.map((peer) => peer.until('a slot at the relay', ({ addresses }) => addresses.some(isRelayed))))
  return peers
}

/**
 * Connects two peers through the relay, with retries. They then upgrade to a direct connection if they can.
 */
export async function meet(from: Peer, to: Peer): Promise<void> {
  const signal = AbortSignal.timeout(60_000 * TIME_FACTOR)
  while (!signal.aborted) {
    const tried = from.lines.length
    await to.until('a slot at the relay', ({ addresses }) => addresses.some(isRelayed))
    from.connect(to.addresses.find(isRelayed)!)
    await from.until(`an answer from ${to.id}`, ({ lines }) => lines.slice(tried).some((line) => /^(?:reached|failed)/.test(line)))
    if (from.lines.includes(`reached ${to.id}`, tried)) return
  }
  const lastLines = [from, to].flatMap(({ id, lines }) => [`${id} has logged:`, ...lines.slice(-20)])
  throw new Error(['the peers could not connect through the relay', ...lastLines].join('\n'))
}

export const isRelayed = (address: string): boolean => address.includes('/p2p-circuit/')

/** Matchers for the log lines of a punched connection, any direct connection, and a connection that stays relayed. */
export const ROUTES = {
  punched: (id: string) => (line: string) => line === `connected to ${id} directly, through both NATs`,
  direct: (id: string) => (line: string) => line.startsWith(`connected to ${id} at `) && !line.includes('/p2p-circuit'),
  relayed: (id: string) => (line: string) => line.startsWith(`the connection to ${id} stays on the relay: `),
} as const
