import { execFileSync, fork } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { fileURLToPath } from 'node:url'

const ip = (...words: string[]): void => void execFileSync('ip', words, { stdio: 'pipe' })

/** Network namespaces of one switch, which stand for the machines of a network. Needs root on Linux, and `iproute2`. */
export class Machines implements Disposable {
  readonly #names: string[] = []
  readonly #children: ChildProcess[] = []
  readonly #switch = `mosaik-${process.pid}`

  constructor(count: number) {
    process.once('exit', this.#end)
    for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1))
    try {
      this.#add(this.#switch)
      ip('-n', this.#switch, 'link', 'add', 'switch', 'type', 'bridge')
      ip('-n', this.#switch, 'link', 'set', 'switch', 'up')
      for (let n = 1; n <= count; n += 1) this.#connect(`${this.#switch}-${n}`, n)
    } catch (error) {
      this.#end()
      throw error
    }
  }

  address(n: number): string {
    return `10.77.0.${n}`
  }

  /** Starts a role on a machine; they are numbered from 1. */
  start(n: number, role: string, options: object): ChildProcess {
    const child = fork(fileURLToPath(new URL('./role.ts', import.meta.url)), [role, JSON.stringify(options)], {
      execPath: 'ip',
      execArgv: ['netns', 'exec', `${this.#switch}-${n}`, process.execPath, ...process.execArgv],
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    })
    this.#children.push(child)
    return child
  }

  [Symbol.dispose](): void {
    this.#end()
    process.off('exit', this.#end)
  }

  /** Namespaces outlive whoever made them. */
  readonly #end = (): void => {
    for (const child of this.#children.splice(0)) child.kill('SIGKILL')
    for (const name of this.#names.splice(0)) ip('netns', 'delete', name)
  }

  #add(name: string): void {
    ip('netns', 'add', name)
    this.#names.push(name)
    ip('-n', name, 'link', 'set', 'lo', 'up')
  }

  #connect(name: string, n: number): void {
    this.#add(name)
    ip('-n', name, 'link', 'add', 'eth0', 'type', 'veth', 'peer', 'name', `port${n}`, 'netns', this.#switch)
    ip('-n', this.#switch, 'link', 'set', `port${n}`, 'master', 'switch', 'up')
    ip('-n', name, 'address', 'add', `${this.address(n)}/24`, 'dev', 'eth0')
    ip('-n', name, 'link', 'set', 'eth0', 'up')
  }
}
