import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'

export const LISTEN = '127.0.0.1:0'
const MOSAIK = new URL('../../src/main.ts', import.meta.url)

export interface Started {
  readonly child: ChildProcess
  /** The first event that has the field for which the caller waited. */
  readonly event: Readonly<Record<string, unknown>>
}

/** Starts the processes of one network, and kills those that are left when it is disposed of. */
export interface Processes extends AsyncDisposable {
  /** Starts a program, and waits until it prints an event with `field`. */
  start(program: URL, argv: readonly string[], field: string, env?: Readonly<Record<string, string>>): Promise<Started>
  /** Starts `mosaik ui --write`. */
  startUi(): Promise<{ readonly child: ChildProcess; readonly url: string }>
}

export function processesOf(network: string, peers: readonly string[]): Processes {
  const children: ChildProcess[] = []
  const flags = ['--json', '--network-id', network, '--listen', LISTEN, ...peers.flatMap((peer) => ['--peers', peer])]
  const start: Processes['start'] = async (program, argv, field, env = {}) => {
    const child = spawn(process.execPath, ['--conditions=@mosaik/source', fileURLToPath(program), ...argv, ...flags], {
      env: { ...process.env, ...env },
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    children.push(child)
    let log = ''
    child.stderr.on('data', (data) => (log += String(data)))
    for await (const line of createInterface(child.stdout)) {
      const event = JSON.parse(line) as Started['event']
      if (field in event) return { child, event }
    }
    throw new Error(`${argv.join(' ')} has exited: ${log}`)
  }
  return {
    start,
    async startUi() {
      const { child, event } = await start(MOSAIK, ['ui', '--port', '0', '--write'], 'url')
      return { child, url: String(event['url']) }
    },
    async [Symbol.asyncDispose]() {
      await Promise.all(children.map(kill))
    },
  }
}

export async function kill(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return
  child.kill('SIGKILL')
  await once(child, 'exit')
}
