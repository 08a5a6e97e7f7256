import { fileURLToPath } from 'node:url'
import { abortable } from '@mosaik/core/internal'
import { type Child, startChild } from './child.ts'
import { leaderOf } from './status-lines.ts'
import { number } from './summary.ts'
import type { DemoView } from './view.ts'

export interface DemoClusterOptions {
  readonly view: DemoView
  /** Name of the network. */
  readonly network: string
  readonly signal: AbortSignal
}

/** Time without progress after which a step has hung, ms. */
const STALL_MS = 120_000

/** Whether this code runs from the bundled `mosaik` package, where all programs are files in one directory. */
const isBundled = import.meta.url.endsWith('/orderbook.js')
const isSource = import.meta.url.endsWith('.ts')
const [BOOTSTRAP, ORDERBOOK, MOSAIK] = (
  isBundled
    ? ['./bootstrap.js', './orderbook.js', './mosaik.js']
    : isSource
      ? ['../../../bootstrap/src/main.ts', '../main.ts', '../../../mosaik/src/main.ts']
      : ['../../../bootstrap/dist/main.js', '../main.js', '../../../mosaik/dist/main.js']
).map((path) => fileURLToPath(new URL(path, import.meta.url))) as [string, string, string]
const LOOPBACK = ['--listen', '/ip4/127.0.0.1/udp/0/quic-v1', '--listen', '/ip4/127.0.0.1/tcp/0/tls']

/** Starts and stops the demo's processes, and waits for conditions on their events. */
export class DemoCluster {
  readonly children: Child[] = []
  readonly #options: DemoClusterOptions
  readonly #checks = new Set<() => void>()
  #address = ''
  #page: Child | undefined

  constructor(options: DemoClusterOptions) {
    this.#options = options
  }

  /** Starts the bootstrap node, whose address all later processes receive. Resolves with that address. */
  async bootstrap(): Promise<string> {
    const child = this.#start('bootstrap', [BOOTSTRAP], ['--no-relay'])
    await this.until('the bootstrap process to listen', () => Array.isArray(child.lastEvent('started')['addresses']))
    this.#address = String((child.lastEvent('started')['addresses'] as unknown[])[0])
    return this.#address
  }

  /** Starts `mosaik ui`, the web page that shows the network live, and resolves with its URL. */
  async servePage(...flags: readonly string[]): Promise<string> {
    const page = this.#spawn('page', [MOSAIK, 'ui'], ['--peers', this.#address, '--port', '0', ...flags])
    this.#page = page
    await this.until('the page', () => page.lastEvent('listening')['url'] !== undefined || page.state === 'failed')
    if (page.state === 'failed') throw new Error('the web page could not be served: its "mosaik ui" process failed')
    return String(page.lastEvent('listening')['url'])
  }

  start(name: string, role: string, ...flags: readonly string[]): Child {
    return this.#start(name, [ORDERBOOK, role], ['--peers', this.#address, ...flags])
  }

  /** Starts a matcher that switches to the newest rules, because the demo's market never rolls back. */
  startMatcher(index: number, ...flags: readonly string[]): Child {
    return this.start(`matcher-${index}`, 'matcher', '--upgrade', ...flags)
  }

  /** The matcher processes (the voters that replicate the order book) that have not been killed. */
  get matchers(): readonly Child[] {
    return this.children.filter(({ name, state }) => name.startsWith('matcher') && state !== 'killed')
  }

  get leader(): Child | undefined {
    return leaderOf(this.matchers)
  }

  say(line: string): void {
    this.#options.view.say(line)
  }

  /**
   * Waits until `condition` holds, and resolves with the elapsed ms. The condition is checked whenever a child process
   * prints an event. Rejects if a process fails, the signal aborts or progress stops. `what` describes the wait in
   * the error message.
   */
  until(what: string, condition: () => boolean): Promise<number> {
    const { signal } = this.#options
    const begun = performance.now()
    let progress = this.#progress
    return new Promise((resolve, reject) => {
      const done = (settle: () => void): void => {
        clearTimeout(timer)
        this.#checks.delete(check)
        signal.removeEventListener('abort', check)
        settle()
      }
      const fail = (why: string): void => done(() => reject(new Error(`${why} while waiting for ${what}`)))
      const check = (): void => {
        if (this.#progress > progress) timer.refresh()
        progress = Math.max(progress, this.#progress)
        const failed = this.children.find(({ state }) => state === 'failed')
        if (condition()) done(() => resolve(Math.round(performance.now() - begun)))
        else if (failed !== undefined) fail(`${failed.name} exited unexpectedly`)
        else if (signal.aborted) fail('interrupted')
      }
      const timer = setTimeout(() => fail(`timed out after ${STALL_MS / 1000} s without progress`), STALL_MS)
      this.#checks.add(check)
      signal.addEventListener('abort', check)
      check()
    })
  }

  /** Shuts down all running processes gracefully, the bootstrap node last, and waits for them. */
  async leave(): Promise<void> {
    const { signal } = this.#options
    await abortable(this.#askAllToLeave(), signal).catch((error: unknown) => {
      throw signal.aborted ? new Error("interrupted while the demo's processes were shutting down") : error
    })
  }

  async kill(): Promise<void> {
    const all = this.#page === undefined ? this.children : [...this.children, this.#page]
    await Promise.all(all.map((child) => child.kill()))
  }

  /** A number that grows when a process starts, applies instructions or sees fills. */
  get #progress(): number {
    const of = ({ lastEvent }: Child): number =>
      Number('event' in lastEvent('started')) + number(lastEvent('status'), 'instructions') + number(lastEvent('status'), 'fills')
    return this.children.reduce((sum, child) => sum + of(child), 0)
  }

  async #askAllToLeave(): Promise<void> {
    const [bootstrap, ...others] = this.children
    // The leader must outlast the consumers of its fills, or it would close with unconfirmed ones.
    await Promise.all(others.filter((child) => !this.matchers.includes(child)).map((child) => child.leave()))
    await Promise.all(this.matchers.map((child) => child.leave()))
    await bootstrap?.leave()
  }

  #start(name: string, program: readonly string[], flags: readonly string[]): Child {
    const child = this.#spawn(name, program, flags)
    this.children.push(child)
    return child
  }

  #spawn(name: string, program: readonly string[], flags: readonly string[]): Child {
    const all = ['--network-id', this.#options.network, '--node-label', name.replaceAll(' ', '-'), ...LOOPBACK, ...flags]
    const { warn } = this.#options.view
    return startChild(name, [...program, ...all], () => this.#onEvent(), (line) => warn(`${name}: ${line}`)) // prettier-ignore
  }

  #onEvent(): void {
    this.#options.view.show(this.children.slice(1))
    for (const check of [...this.#checks]) check()
  }
}
