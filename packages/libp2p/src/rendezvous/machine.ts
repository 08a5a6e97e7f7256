import { lstatSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Logger, MosaikError } from '@mosaik/core'
import { componentLogger, LOCAL_SEARCH_MS } from '@mosaik/core/internal'
import type { ServiceHost } from '../host.ts'
import { interfaceAddresses, isOutOfResources } from '../system.ts'
import { decodeEntry, parseEntryFileName, type MachineEntry, entryFileName, networkTag, encodeEntry } from './logic/machine-entry.ts'
import { PeerListeners, type PeerSource } from './source.ts'

/** Interval at which the shared directory of discovery files is polled for changes, ms. */
const POLL_MS = 250
/**
 * Minimum time between two attempts to write this node's discovery file, ms. Other processes on this machine find the
 * node through that file.
 *
 * The pause applies whatever the reason for writing again: the content has changed, the last write failed, or the file
 * was removed.
 */
const WRITE_AGAIN_MS = 5_000
/**
 * Interval at which a peer on this machine is reported as discovered while this node has no connections, in ms. Each
 * report names one peer from the shared directory in which the local nodes list themselves. One at a time is enough,
 * because the first peer that connects tells this node about all others.
 */
const ISOLATED_MS = 500
/**
 * Interval at which a node that already has connections is told of another peer on this machine, in ms. The peers come
 * from the shared directory in which the nodes on this machine list themselves.
 *
 * A connected node keeps discovering peers so that the two halves of a split network find each other again.
 */
const CONNECTED_MS = 10_000
/** Maximum number of discovery files that are tracked, over all networks. Further files are ignored. */
const MAX_ENTRIES = 8_192

/** Stands in for the start time of a process that cannot read it. */
const NO_START = 'once'
/** Stands in for the start time of a process that cannot check other processes at all. */
const BLIND = 'blind'

interface DenoGlobal {
  readonly Deno?: { readonly permissions: { querySync(permission: { name: 'run' }): { readonly state: string } } }
}

/** Without `--allow-run`, Deno refuses `process.kill`, or blocks the process with a question in the terminal. */
const isBlind = (): boolean => ((globalThis as DenoGlobal).Deno?.permissions.querySync({ name: 'run' }).state ?? 'granted') !== 'granted'

/** Returns the token that tells this process apart from a later one with the same pid. */
function ownStart(): string {
  return isBlind() ? BLIND : (statOf(process.pid)?.start ?? NO_START)
}

/** Checks the process that wrote a discovery file. `'ended'` needs evidence, because a sandbox may deny any of the checks. */
function processState({ pid, start }: Pick<MachineEntry, 'pid' | 'start'>): 'running' | 'ended' | 'unknown' {
  if (isBlind()) return 'unknown'
  const stat = statOf(pid)
  if (stat !== undefined && (stat.isZombie || (/^\d+$/.test(start) && start !== stat.start))) return 'ended'
  try {
    process.kill(pid, 0)
    return 'running'
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ESRCH' ? 'ended' : 'unknown'
  }
}

function statOf(pid: number): { readonly isZombie: boolean; readonly start: string | undefined } | undefined {
  try {
    // The main thread's file has the same values as `/proc/<pid>/stat`, which QEMU invents for the process that it emulates.
    // The command name is in parentheses and may contain any character. The state follows, and 19 fields later the start time.
    const fields = readFileSync(`/proc/${pid}/task/${pid}/stat`, 'latin1').split(') ').at(-1)?.split(' ') ?? []
    return { isZombie: fields[0] === 'Z', start: fields[19] }
  } catch {
    return undefined
  }
}

/**
 * Finds peers of this network among this user's processes on this machine. Each node writes a file into a per-user
 * directory, and removes the files that killed processes have left there.
 *
 * Throws `ERR_STORAGE` if other users can write to the directory. Any other failure is logged once as a warning, and
 * the node continues.
 */
export function createMachinePeers(host: ServiceHost): PeerSource {
  const peers = new MachinePeers(host)
  peers.start()
  return peers
}

class MachinePeers implements PeerSource {
  readonly #host: ServiceHost
  readonly #logger: Logger
  readonly #directory = new MachineDirectory()
  readonly #me: MachineEntry
  readonly #serial: string
  readonly #startedAt: number
  readonly #listeners: PeerListeners
  /** The addresses in each discovery file, by file name. The list is empty for files of other networks. */
  readonly #entries = new Map<string, readonly string[]>()
  /**
   * Round-robin index of the next peer to pass to the discovery listeners. It starts at a random value, so that not all
   * nodes dial the same peers.
   */
  #cursor: number
  #nextReportAt = 0
  #own: { readonly name: string; readonly text: string } | undefined
  #written = 0
  #writeAgainAt = 0
  #hasWarned = false
  #cancel = (): void => {}

  constructor(host: ServiceHost) {
    this.#host = host
    this.#logger = componentLogger(host.logger, 'mosaik:machine')
    this.#listeners = new PeerListeners(this.#logger)
    this.#me = { network: networkTag(host.networkId), peer: host.id, pid: process.pid, start: ownStart() }
    this.#serial = host.prng.uint32().toString(36)
    this.#cursor = host.prng.uint32()
    this.#startedAt = host.clock.monotonic()
  }

  start(): void {
    try {
      this.#update()
    } catch (error) {
      if (MosaikError.is(error)) throw error
      this.#warn(error)
    }
    this.#cancel = this.#host.clock.after(POLL_MS, () => this.#poll())
  }

  onLocalPeer(found: (addresses: readonly string[]) => void): () => void {
    const stop = this.#listeners.add(found)
    this.#nextReportAt = 0
    this.#reportNext()
    return stop
  }

  get isEmpty(): boolean {
    return this.#entries.values().every((addresses) => addresses.length === 0)
  }

  get isInFirstSearch(): boolean {
    return !this.isEmpty && this.#host.clock.monotonic() < this.#startedAt + LOCAL_SEARCH_MS
  }

  async close(): Promise<void> {
    this.#cancel()
    this.#listeners.clear()
    if (this.#own !== undefined) this.#directory.remove(this.#own.name)
  }

  #poll(): void {
    this.#cancel = this.#host.clock.after(POLL_MS, () => this.#poll())
    try {
      this.#update()
    } catch (error) {
      this.#warn(error)
    }
    this.#reportNext()
  }

  /**
   * Writes this node's discovery file and then reads the files of other nodes. Writing first ensures that, of two nodes
   * that start at once, at least one finds the other.
   */
  #update(): void {
    try {
      this.#write()
    } finally {
      this.#directory.ifChanged((names) => this.#read(names))
    }
  }

  #write(): void {
    const text = encodeEntry(this.#host.addresses.value)
    const now = this.#host.clock.monotonic()
    if (this.#own?.text === text || now < this.#writeAgainAt) return
    this.#writeAgainAt = now + WRITE_AGAIN_MS
    const before = this.#own
    const name = entryFileName(this.#me, `${this.#serial}-${++this.#written}`)
    this.#directory.write(name, text)
    this.#own = { name, text }
    if (before !== undefined) this.#directory.remove(before.name)
  }

  #read(names: ReadonlySet<string>): void {
    if (this.#own !== undefined && !names.has(this.#own.name)) this.#own = undefined
    for (const name of this.#entries.keys()) if (!names.has(name)) this.#onRemoved(name)
    const hosts = new Set(interfaceAddresses().map(({ address }) => address))
    for (const name of names) {
      if (this.#entries.size >= MAX_ENTRIES) return
      const entry = name === this.#own?.name || this.#entries.has(name) ? undefined : parseEntryFileName(name)
      if (entry === undefined) continue
      if (processState(entry) === 'ended') this.#directory.remove(name)
      else if (entry.network !== this.#me.network) this.#entries.set(name, [])
      else this.#addEntry(name, entry, decodeEntry(this.#directory.read(name), entry.peer, hosts))
    }
  }

  #onRemoved(name: string): void {
    this.#entries.delete(name)
    const entry = parseEntryFileName(name)
    if (entry?.network !== this.#me.network) return
    // The peer has left only if it has no other file: a node whose addresses change writes a new file before it removes
    // the old one.
    if (!this.#entries.keys().some((other) => other.startsWith(`${entry.network}.${entry.peer}.`))) this.#host.departed(entry.peer)
  }

  /**
   * Records the file through which another node on this machine publishes its addresses. `addresses` is undefined while
   * that file is still being written.
   */
  #addEntry(name: string, { peer, pid, start }: MachineEntry, addresses: readonly string[] | undefined): void {
    if (addresses === undefined) return
    const hasSameKey = peer === this.#host.id
    this.#entries.set(name, hasSameKey ? [] : addresses)
    if (hasSameKey) {
      if (processState({ pid, start }) !== 'running') return // The file may be from this node's previous run.
      this.#logger.warn(
        'process %d runs with the same secret key as this node (%s); the network treats the two as one node. Use a different key for each node',
        pid,
        peer,
      )
    } else if (addresses.length > 0) {
      this.#host.learn(peer, addresses)
      // The peer has just started, and normally it dials this node. It cannot do that if this node has no address, and
      // takes long if it must try the files of ended processes too. Then report the peer as discovered, so that this
      // node dials the peer instead.
      if (this.#host.addresses.value.length === 0 || start === BLIND) this.#listeners.emit(addresses)
    }
  }

  #reportNext(): void {
    const now = this.#host.clock.monotonic()
    if (this.#listeners.isEmpty || now < this.#nextReportAt) return
    this.#nextReportAt = now + (this.#host.connections.value.size === 0 ? ISOLATED_MS : CONNECTED_MS)
    const all = [...this.#entries.values()].filter((addresses) => addresses.length > 0)
    const next = all[this.#cursor++ % all.length]
    if (next !== undefined) this.#listeners.emit(next)
  }

  #warn(error: unknown): void {
    const message = error instanceof Error ? error.message : error
    if (this.#hasWarned) return this.#logger.debug('%s', message)
    this.#hasWarned = true
    this.#logger.warn('local discovery failed, so processes on this host may not find each other by network name: %s', message)
  }
}

/** The coarsest resolution with which a file system is expected to record modification times, in ms. */
const TICK_MS = 1_000

/**
 * The directory through which the processes of one user find each other. Its files are few, small and local, so all
 * calls are synchronous. `ifChanged` and `write` throw `ERR_STORAGE` if other users can write to the directory.
 */
class MachineDirectory {
  readonly #path: string
  #changedAt = 0
  #readAt = 0

  /**
   * Chooses the directory's path. It is the same for all processes of a user, regardless of `TMPDIR`, `HOME` or the
   * login, unless `MOSAIK_MACHINE_DIR` overrides it.
   */
  constructor() {
    const user = process.getuid?.()
    this.#path = process.env['MOSAIK_MACHINE_DIR'] || (user === undefined ? join(tmpdir(), 'mosaik') : join('/tmp', `mosaik-${user}`))
  }

  /**
   * Calls `read` with the names of the files in the directory. Skips the call if the directory's modification time
   * shows no change since the last successful call. A missing directory counts as empty.
   */
  ifChanged(read: (names: ReadonlySet<string>) => void): void {
    const readAt = Date.now()
    try {
      const changedAt = this.#inspect()
      if (changedAt === this.#changedAt && this.#readAt > changedAt + TICK_MS) return
      read(new Set(readdirSync(this.#path)))
      this.#changedAt = changedAt
      this.#readAt = readAt
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return read(new Set())
      throw error
    }
  }

  /** Creates a file, and the directory if it is missing. */
  write(name: string, text: string): void {
    mkdirSync(this.#path, { recursive: true, mode: 0o700 })
    this.#inspect()
    try {
      writeFileSync(join(this.#path, name), text, { flag: 'wx', mode: 0o600 })
    } catch (error) {
      this.remove(name) // A full disk may leave an empty file behind.
      throw error
    }
  }

  /**
   * Returns the content of a file, or '' if the file has just been removed. Throws when the process is out of file
   * descriptors or memory.
   */
  read(name: string): string {
    try {
      return readFileSync(join(this.#path, name), 'utf8')
    } catch (error) {
      if (isOutOfResources(error)) throw error
      return ''
    }
  }

  /** Removes a file, ignoring failures. */
  remove(name: string): void {
    try {
      rmSync(join(this.#path, name), { force: true })
    } catch {
      // A leftover file does no harm.
    }
  }

  /** Checks the directory's owner and permissions, and returns its modification time in ms since the epoch. */
  #inspect(): number {
    const found = lstatSync(this.#path)
    const user = process.getuid?.() // Undefined on Windows, where each user has a separate temporary directory.
    const mode = found.mode & 0o777
    let problem: string | undefined
    if (!found.isDirectory()) problem = 'is not a directory'
    else if (user !== undefined && found.uid !== user) problem = `belongs to user ${found.uid}, not to user ${user}`
    else if (user !== undefined && (mode & 0o022) !== 0) problem = `can be written by others (mode ${mode.toString(8)} instead of 700)`
    if (problem === undefined) return found.mtimeMs
    const what = `${this.#path}, through which processes on this host find each other, ${problem}`
    throw new MosaikError(
      'ERR_STORAGE',
      `${what}; remove it, name another directory in MOSAIK_MACHINE_DIR, or set MOSAIK_ZERO_CONFIG=off`,
      {
        value: this.#path,
      },
    )
  }
}
