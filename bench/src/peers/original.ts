import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { startProgram } from '../child.ts'
import type { Child, Launcher } from '../child.ts'
import { progress } from '../table.ts'

const SOURCE = fileURLToPath(new URL('../../peers/original', import.meta.url))
const PROGRAM = resolve(SOURCE, process.env['CARGO_TARGET_DIR'] ?? 'target', 'release/original')
const LOOPBACK = 'ip link set lo up && exec "$@"'

/**
 * Runs nodes of the Rust original, one per process. They would contact relays and name servers on the internet, so they
 * run in a network namespace that has only loopback, with a relay of their own.
 */
export class Originals implements AsyncDisposable {
  readonly #relay: Child
  readonly #address: string

  private constructor(relay: Child, address: string) {
    this.#relay = relay
    this.#address = address
  }

  /**
   * Starts the relay. Logs the reason and returns undefined if the original is not built, or if no namespace can be
   * created.
   */
  static async start(): Promise<Originals | undefined> {
    if (!existsSync(PROGRAM)) {
      progress('the original is not built, so its rows are left out; `pnpm bench --only original` builds it with cargo')
      return undefined
    }
    const apart = ['--user', '--map-root-user', '--net', 'sh', '-c', LOOPBACK, 'sh']
    const relay = startProgram('the original', 'relay', 'unshare', [...apart, PROGRAM, 'relay'])
    try {
      const { address } = await relay.next<{ address: string }>('ready', 10_000)
      return new Originals(relay, address)
    } catch {
      progress('cannot create a network namespace, so the rows of the original are left out')
      await relay.stop()
      return undefined
    }
  }

  /** Launches a role of the original. It takes the same options as the TypeScript role of that name. */
  readonly begin: Launcher = (row, role, options) => {
    const into = ['--target', `${this.#relay.pid}`, '--user', '--net', '--preserve-credentials']
    return startProgram(row, `original ${role}`, 'nsenter', [
      ...into,
      ...[PROGRAM, role, JSON.stringify({ ...options, relay: this.#address })],
    ])
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#relay.stop()
  }
}

/** Builds the original, which takes 10 to 20 minutes the first time. Does nothing if `cargo` is not installed. */
export function buildOriginal(): void {
  const { status, error } = spawnSync('cargo', ['build', '--release', '--locked'], { cwd: SOURCE, stdio: ['ignore', 'ignore', 'inherit'] })
  if (error === undefined && status !== 0) throw new Error(`cargo could not build ${SOURCE}; see its output above`)
}
