import assert from 'node:assert/strict'
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import type { ReplicaArguments, ReplicaCommands } from './replica.ts'

export interface ReplicaProcess {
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

/** Starts a process of `replica.ts`. `onLog` receives its error output. */
export function startReplica(options: ReplicaArguments, onLog: (text: string) => void): ReplicaProcess {
  const child = fork(join(import.meta.dirname, 'replica.ts'), [JSON.stringify(options)], {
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
