import { spawn } from 'node:child_process'
import type { ChildProcessByStdio } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import type { Readable, Writable } from 'node:stream'
import { fileURLToPath } from 'node:url'
import type { Standing } from '@mosaik/raft'
import type { Kind, Write } from './kinds.ts'

const PROGRAM = fileURLToPath(new URL('member.ts', import.meta.url))
/** Number of output lines kept for failure reports. */
const REMEMBERED = 30

/** The arguments of a member process. */
export interface MemberArguments {
  readonly network: string
  /** Name of this run of the member, which prefixes the values that it writes. */
  readonly name: string
  /** The text from which the member's key is derived. */
  readonly identity: string
  readonly bootstrap: readonly string[]
  /** Directory of the logs. Default: in memory. */
  readonly directory?: string
  /** The collections to open as a reader. The others are opened as a writer. */
  readonly reads: readonly Kind[]
  /** Number of concurrent writes per collection. */
  readonly lanes: number
  /** Address that members listen at. */
  readonly listen: string
  /** Timeout of every write. */
  readonly timeout: string
  /** Whether the process reports every write that it sees, and changes of leaders and members. */
  readonly isWitness: boolean
}

export interface State {
  readonly index: number
  readonly lineage: string
  readonly items: number
  /** Hash of the whole contents, in the order of iteration. */
  readonly hash: string
  /** The contents themselves. Only the witness sends them. */
  readonly contents?: readonly unknown[]
}

/** The events that a member prints, one JSON value per line. */
export type MemberReport =
  | { readonly type: 'started'; readonly id: string; readonly address: string }
  /** Every collection is online. */
  | { readonly type: 'online' }
  /** Printed before a write is sent. */
  | { readonly type: 'given'; readonly kind: Kind; readonly number: number; readonly write: Write }
  | { readonly type: 'done'; readonly kind: Kind; readonly number: number; readonly index: number; readonly result?: unknown }
  | { readonly type: 'failed'; readonly kind: Kind; readonly number: number; readonly code: string }
  /** All writes have ended. */
  | { readonly type: 'stopped' }
  | { readonly type: 'states'; readonly states: Readonly<Record<Kind, State>>; readonly rss: number; readonly syncs: number }
  /** An event that must not happen when only processes are killed. */
  | { readonly type: 'surprise'; readonly kind: Kind; readonly what: string }
  // Only the witness prints the following events.
  | { readonly type: 'seen'; readonly kind: Kind; readonly index: number; readonly write: Write; readonly result?: unknown }
  | { readonly type: 'missed'; readonly kind: Kind; readonly index: number }
  | { readonly type: 'leader'; readonly kind: Kind; readonly leader: string | null }
  | { readonly type: 'lineage'; readonly kind: Kind }
  | { readonly type: 'members'; readonly kind: Kind; readonly members: readonly ReportedMember[] }

/** A group member. A process that restarts without its log has a new incarnation. */
export type ReportedMember = readonly [peerId: string, incarnation: string, standing: Standing]

const FREQUENT: ReadonlySet<string> = new Set(['given', 'done', 'seen', 'states'])

/** A node in a process of its own. */
export class MemberProcess<
  Args extends { readonly name: string } = MemberArguments,
  Report extends { readonly type?: string } = MemberReport,
> {
  readonly name: string
  /**
   * Resolves after all output has been read: to undefined if the test killed the process, otherwise to how it ended.
   */
  readonly over: Promise<string | undefined>
  readonly #child: ChildProcessByStdio<Writable, Readable, Readable>
  readonly #lines: string[] = []
  #isKilled = false
  #isStopped = false

  /** The callback receives every event that the process prints. */
  constructor(args: Args, onReport: (report: Report) => void, program: string = PROGRAM, flags = ['--conditions=@mosaik/source']) {
    this.name = args.name
    this.#child = spawn(process.execPath, [...flags, program, JSON.stringify(args)], { stdio: 'pipe' })
    this.#child.stdin.on('error', () => {}) // it was killed
    createInterface({ input: this.#child.stderr }).on('line', (line) => this.#remember(line))
    createInterface({ input: this.#child.stdout }).on('line', (line) => {
      const report = parsed<Report>(line)
      if (report === undefined) return // the kill cut this line short
      if (!FREQUENT.has(report.type ?? '')) this.#remember(line)
      onReport(report)
    })
    this.over = once(this.#child, 'close').then(([code, signal]) =>
      this.#isKilled ? undefined : `exit code ${String(code)}, signal ${String(signal)}`,
    )
  }

  get isKilled(): boolean {
    return this.#isKilled
  }

  /** Whether the process is paused. */
  get isStopped(): boolean {
    return this.#isStopped
  }

  say(line: string): void {
    this.#child.stdin.write(`${line}\n`)
  }

  async kill(): Promise<void> {
    this.#isKilled = true
    this.#child.kill('SIGKILL')
    await this.over
  }

  stop(): void {
    this.#isStopped = this.#child.kill('SIGSTOP')
  }

  resume(): void {
    this.#isStopped = false
    this.#child.kill('SIGCONT')
  }

  /** Returns the process's recent output, for a failure report. */
  recentOutput(): string {
    const how = this.#isKilled ? 'killed' : this.#isStopped ? 'stopped' : 'running'
    return [`  ${this.name}, ${how}:`, ...this.#lines.map((line) => `    ${line}`)].join('\n')
  }

  #remember(line: string): void {
    this.#lines.push(`${Math.round(performance.now())} ${line.slice(0, 300)}`)
    if (this.#lines.length > REMEMBERED) this.#lines.shift()
  }
}

function parsed<Report>(line: string): Report | undefined {
  try {
    return JSON.parse(line) as Report
  } catch {
    return undefined
  }
}
