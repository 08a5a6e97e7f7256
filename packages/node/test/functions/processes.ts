import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { PeerId } from '../../src/index.ts'
import type { HandlerArguments } from './definitions.ts'

export interface HandlerProcess {
  readonly peerId: PeerId
  /** Returns the numbers of the calls that the process has started. */
  started(): number[]
  /** Sends the signal. Resolves with the exit code, or the signal that ended the process, and with its error output. */
  stop(signal: NodeJS.Signals): Promise<{ readonly ended: number | string; readonly stderr: string }>
}

/** Starts processes of `handler.ts`. Disposing of it kills them and deletes their journals. */
export class HandlerProcesses implements AsyncDisposable {
  readonly #common: Omit<HandlerArguments, 'journal'>
  readonly #directory = mkdtempSync(join(tmpdir(), 'functions-'))
  readonly #stops: HandlerProcess['stop'][] = []

  constructor(common: Omit<HandlerArguments, 'journal'>) {
    this.#common = common
  }

  async start(): Promise<HandlerProcess> {
    const journal = join(this.#directory, String(this.#stops.length))
    const argument = JSON.stringify({ ...this.#common, journal } satisfies HandlerArguments)
    const child = spawn(process.execPath, ['--conditions=@mosaik/source', join(import.meta.dirname, 'handler.ts'), argument])
    let stderr = ''
    child.stderr.on('data', (text) => (stderr += text))
    const closed = once(child, 'close').then(([code, signal]) => ({ ended: (code ?? signal) as number | string, stderr }))
    const stop: HandlerProcess['stop'] = (signal) => (child.kill(signal), closed)
    this.#stops.push(stop)
    const first = await Promise.race([once(child.stdout, 'data'), closed])
    if (!Array.isArray(first)) throw new Error(`a handler process ended with ${first.ended} before it was ready: ${first.stderr}`)
    return { peerId: String(first[0]).trim() as PeerId, started: () => numbersIn(journal), stop }
  }

  /** Returns how often each call has started, over all processes. */
  starts(): Map<number, number> {
    const starts = new Map<number, number>()
    for (const name of readdirSync(this.#directory))
      for (const call of numbersIn(join(this.#directory, name))) starts.set(call, (starts.get(call) ?? 0) + 1)
    return starts
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#stops.map((stop) => stop('SIGKILL')))
    rmSync(this.#directory, { recursive: true })
  }
}

function numbersIn(journal: string): number[] {
  return readFileSync(journal, 'utf8').split('\n').slice(0, -1).map(Number)
}
