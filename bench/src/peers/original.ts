import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { startProgram } from '../child.ts'
import type { Child } from '../child.ts'
import { progress } from '../table.ts'

const SOURCE = fileURLToPath(new URL('../../peers/original', import.meta.url))
const LOOPBACK = 'ip link set lo up && exec "$@"'

/**
 * Nodes of the Rust runtime, each a process. They look for relays and name servers of the internet by themselves, so that they
 * live in a network namespace with nothing but a loopback, and with a relay of their own.
 */
export class Originals implements AsyncDisposable {
  readonly #program: string
  readonly #relay: Child
  readonly #address: string

  private constructor(program: string, relay: Child, address: string) {
    this.#program = program
    this.#relay = relay
    this.#address = address
  }

  /** Undefined, with a word why, where it cannot be built or kept apart. */
  static async start(): Promise<Originals | undefined> {
    const program = built()
    if (program === undefined) return undefined
    const apart = ['--user', '--map-root-user', '--net', 'sh', '-c', LOOPBACK, 'sh']
    const relay = startProgram('the original', 'relay', 'unshare', [...apart, program, 'relay'])
    try {
      const { address } = await relay.next<{ address: string }>('ready', 10_000)
      return new Originals(program, relay, address)
    } catch {
      progress('no network namespace can be made here: the original is left out')
      await relay.stop()
      return undefined
    }
  }

  /** Takes the options of our own roles of that name. */
  readonly begin = (row: string, role: string, options: Readonly<Record<string, unknown>>): Child => {
    const into = ['--target', `${this.#relay.pid}`, '--user', '--net', '--preserve-credentials']
    return startProgram(row, `original ${role}`, 'nsenter', [
      ...into,
      ...[this.#program, role, JSON.stringify({ ...options, relay: this.#address })],
    ])
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#relay.stop()
  }
}

/** Minutes for the first time. */
function built(): string | undefined {
  if (spawnSync('cargo', ['--version']).status !== 0) {
    progress('cargo is not installed: the original, which is written in Rust, is left out')
    return undefined
  }
  const target = process.env['CARGO_TARGET_DIR'] ?? `${SOURCE}/target`
  const { status } = spawnSync('cargo', ['build', '--release', '--locked'], { cwd: SOURCE, stdio: ['ignore', 'ignore', 'inherit'] })
  if (status === 0) return `${target}/release/original`
  progress('the original does not build: it is left out')
  return undefined
}
