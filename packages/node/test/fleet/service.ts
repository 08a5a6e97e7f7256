import assert from 'node:assert/strict'
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { vi } from 'vitest'
import { sized, TIME_FACTOR } from '../../../../tools/test/time.ts'
import type { ReplicaArguments, ReplicaCommands } from './replica.ts'

const EVENTUALLY = { timeout: sized(15_000, 45_000) * TIME_FACTOR, interval: 200 }
const WRITE_EVERY_MS = sized(200, 20)

/** The processes of a service, which take turns to write while they have its data. */
export class Service implements AsyncDisposable {
  readonly running: Map<string, ReplicaProcess> = new Map()
  /** The acknowledged writes. */
  readonly #stored: Record<string, string> = {}
  log = ''
  readonly #directory = mkdtempDisposableSync(join(tmpdir(), 'fleet-'))
  /** The lineage in which the service has started. A recovery would begin another one. */
  #lineage: string | undefined
  #keys = 0
  #turn = 0
  readonly #load = setInterval(() => void this.#writeInTurn(), WRITE_EVERY_MS)

  async start(names: readonly string[], program?: string): Promise<void> {
    const started = names.map((name) => {
      const dataDir = name.startsWith('disk') && join(this.#directory.path, name)
      const replica = startReplica({ dataDir, isFast: sized(true, false) }, (text) => (this.log += `${name}: ${text}`), program)
      this.running.set(name, replica)
      return replica.started
    })
    await Promise.all(started)
  }

  async stop(names: readonly string[], signal: NodeJS.Signals): Promise<void> {
    await Promise.all(names.flatMap((name) => this.running.get(name)?.stop(signal) ?? []))
    for (const name of names) this.running.delete(name)
  }

  async found(): Promise<void> {
    await this.expectAll(async (replica) => (await replica.call('status'))?.isReady, true)
    await this.expectAll((replica) => replica.call('insert', 'cart', 'tea'), true)
    this.#stored['cart'] = 'tea'
    this.#lineage = (await this.running.get('disk-0')?.call('status'))?.lineage
  }

  /** Resolves with whether a new key was acknowledged. */
  async write(replica: ReplicaProcess): Promise<boolean | undefined> {
    const key = `order ${++this.#keys}`
    const isStored = await replica.call('insert', key, 'paid')
    if (isStored === true) this.#stored[key] = 'paid'
    return isStored
  }

  /** Waits until `ask` gives the expected result in every process. */
  async expectAll(ask: (replica: ReplicaProcess) => Promise<unknown>, expected: unknown): Promise<void> {
    await Promise.all(
      Array.from(this.running, ([name, replica]) =>
        vi.waitFor(async () => assert.deepEqual({ [name]: await ask(replica) }, { [name]: expected }), EVENTUALLY),
      ),
    )
  }

  /** Waits until every process is ready with the service's data. */
  expectReady(): Promise<void> {
    return this.expectAll((replica) => this.#hasData(replica), true)
  }

  /** Waits until every process is ready, writes, and has all that was acknowledged. */
  async expectHealth(): Promise<void> {
    await this.expectReady()
    await this.expectAll((replica) => this.write(replica), true)
    const due = Object.entries(this.#stored)
    await this.expectAll(async (replica) => {
      const entries = await replica.call('entries')
      return due.filter(([key, value]) => entries?.[key] !== value)
    }, [])
  }

  /** Waits until `count` running processes vote, among them those of `names`. */
  async expectVoters(count: number, names: readonly string[]): Promise<void> {
    await vi.waitFor(async () => {
      const all = await Promise.all(Array.from(this.running, async ([name, replica]) => ({ name, status: await replica.call('status') })))
      const ids = all.flatMap(({ status }) => status?.voters ?? [])
      const voters = all.flatMap(({ name, status }) => (status !== undefined && ids.includes(status.peerId) ? name : []))
      assert.ok(voters.length === count && names.every((name) => voters.includes(name)), `the voters are ${voters.join(', ')}`)
    }, EVENTUALLY)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#load)
    await this.stop([...this.running.keys()], 'SIGKILL')
    this.#directory.remove()
  }

  async #hasData(replica: ReplicaProcess): Promise<boolean> {
    const status = await replica.call('status')
    return status?.isReady === true && this.#lineage !== undefined && status.lineage === this.#lineage
  }

  async #writeInTurn(): Promise<void> {
    const replica = [...this.running.values()][this.#turn++ % this.running.size]
    if (replica !== undefined && (await this.#hasData(replica))) await this.write(replica)
  }
}

interface ReplicaProcess {
  /** Resolves once the process takes commands, and rejects if it ends first. */
  readonly started: Promise<unknown>
  /** Runs a command in the process. Resolves with undefined if the process ends first. */
  call<Name extends keyof ReplicaCommands>(
    name: Name,
    ...parameters: Parameters<ReplicaCommands[Name]>
  ): Promise<Awaited<ReturnType<ReplicaCommands[Name]>> | undefined>
  /** Sends the signal, and waits until the process has ended. */
  stop(signal: NodeJS.Signals): Promise<unknown>
}

/** Starts a process of `program`. `onLog` receives its error output. */
function startReplica(options: ReplicaArguments, onLog: (text: string) => void, program = 'replica.ts'): ReplicaProcess {
  const child = fork(join(import.meta.dirname, program), [JSON.stringify(options)], {
    execArgv: ['--conditions=@mosaik/source'],
    stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
  })
  child.stderr?.on('data', (text) => onLog(String(text)))
  const ended = once(child, 'exit').then(() => undefined)
  const waiting = new Map<number, (result: never) => void>()
  const reply = (id: number): Promise<undefined> => Promise.race([new Promise<never>((resolve) => void waiting.set(id, resolve)), ended])
  child.on('message', ([id, result]: [number, never]) => waiting.get(id)?.(result))
  const started = reply(0)
  return {
    started: started.then(() => assert.equal(child.exitCode, null, 'a replica has exited at its start')),
    async call(name, ...parameters) {
      await started
      const id = waiting.size
      child.send([id, name, ...parameters], () => {}) // fails if the process has ended
      return reply(id)
    },
    stop: (signal) => (child.kill(signal), ended),
  }
}
