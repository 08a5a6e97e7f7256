import { execFileSync } from 'node:child_process'
import { launcher } from './child.ts'
import type { Child, Launcher } from './child.ts'

const ip = (...words: string[]): void => void execFileSync('ip', words, { stdio: 'pipe' })
const SIGNALS = ['SIGINT', 'SIGTERM']
const exit = (): never => process.exit(1)

export const canMakeMachines: boolean = process.platform === 'linux' && process.getuid?.() === 0

/** Simulates machines as network namespaces that share one bridge. Needs root on Linux, and `iproute2`. */
export class Machines implements Disposable {
  readonly #names: string[] = []
  readonly #children: Child[] = []
  readonly #switch = `mosaik-${process.pid}`

  constructor(count: number) {
    process.once('exit', this.#end)
    for (const signal of SIGNALS) process.once(signal, exit)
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

  /** Returns the command prefix that runs a program on machine `n`. Machines are numbered from 1. */
  wrapper(n: number): readonly string[] {
    return ['ip', 'netns', 'exec', `${this.#switch}-${n}`]
  }

  /** Launches the roles of the file `entry` on a machine. */
  launcher(n: number, entry: string): Launcher {
    return (...role) => {
      const child = launcher(entry, this.wrapper(n))(...role)
      this.#children.push(child)
      return child
    }
  }

  /** Drops every packet to and from a machine. No link goes down and no connection is reset, so peers notice only the silence. */
  disconnect(n: number): void {
    ip('-n', this.#switch, 'link', 'set', `port${n}`, 'nomaster')
  }

  [Symbol.dispose](): void {
    this.#end()
    process.off('exit', this.#end)
    for (const signal of SIGNALS) process.off(signal, exit)
  }

  /** Kills the children and deletes the namespaces, which would otherwise outlive this process. */
  readonly #end = (): void => {
    for (const child of this.#children.splice(0)) child.kill()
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
