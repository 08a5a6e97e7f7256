import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const HANG_MS = 300_000
const root = mkdtempSync(join(tmpdir(), 'mosaik-memory-'))
const running = new Set()
process.on('exit', () => {
  for (const { child } of running) child.kill('SIGKILL')
  rmSync(root, { recursive: true, force: true, maxRetries: 5 })
})
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1))

export const mib = (bytes) => Math.round(bytes / 2 ** 20)

/** Starts the replica with this name. The program fails if the replica ends by itself. `wrapper` is a command that runs Node. */
export async function startReplica(name, { wrapper = [], flags = [], ...options } = {}) {
  const dataDir = join(root, name)
  const given = { replicas: 3, listen: ['127.0.0.1:0'], bootstrap: [...running].flatMap(({ addresses }) => addresses), dataDir, ...options }
  const [command, ...args] = [...wrapper, process.execPath, ...process.execArgv, '--expose-gc', ...flags]
  const child = spawn(command, [...args, join(import.meta.dirname, 'replica.ts'), JSON.stringify(given)], {
    stdio: ['ignore', 2, 2, 'ipc'],
  })
  const next = async (event) => (await once(child, event, { signal: AbortSignal.timeout(HANG_MS) }))[0]
  const replica = {
    child,
    dataDir,
    async call(method, argument) {
      child.send({ method, argument })
      return (await next('message')).result
    },
    async stop(signal = 'SIGTERM') {
      running.delete(replica)
      child.kill(signal)
      await next('exit')
    },
  }
  running.add(replica)
  child.on('exit', (code, signal) => {
    if (running.has(replica)) throw new Error(`the replica ${name} has ended with ${signal ?? code}`)
  })
  await next('message')
  return Object.assign(replica, { addresses: await replica.call('addresses') })
}
