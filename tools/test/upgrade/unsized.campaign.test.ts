import { deepEqual } from 'node:assert/strict'
import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { expect, it, vi } from 'vitest'
import { TIME_FACTOR } from '../time.ts'
import { root } from '../workspace.ts'
import { unpackPrevious } from './previous.ts'

const PLACES = [0, 1, 2]
const WRITES = 40

/** The processes of a service whose program sets neither `replicas` nor `quorum`. */
class Service {
  /** The running process in each place. */
  pods = []
  acknowledged = []
  #all: { name: string; child: ChildProcess; closed: Promise<unknown[]>; stderr: string }[] = []
  #directory = mkdtempDisposableSync(join(tmpdir(), 'unsized-'))
  #libraries = { previous: unpackPrevious(this.#directory.path), current: join(root, 'packages/node/src/index.ts') }
  #setup

  constructor(setup) {
    this.#setup = setup
  }

  launch(place, release, variables) {
    const { hasDisks, readsPeers } = this.#setup
    const peers = this.pods.flatMap(({ addresses }) => addresses)
    const env = {
      ...process.env,
      MOSAIK_LISTEN: '127.0.0.1:0',
      ...(hasDisks && { MOSAIK_DATA_DIR: join(this.#directory.path, `${place}`) }),
      ...(readsPeers && { MOSAIK_BOOTSTRAP: peers.join() }),
      ...variables,
    }
    const name = `${release} ${this.#all.length}`
    const argv = [pathToFileURL(this.#libraries[release]).href, name, ...(readsPeers ? [] : peers)]
    const child = fork(join(import.meta.dirname, 'unsized-member.ts'), argv, {
      env,
      execArgv: ['--conditions=@mosaik/source'],
      silent: true,
    })
    const pod = { name, child, closed: once(child, 'close'), addresses: [], writes: 0, keys: undefined, stderr: '' }
    child.stderr.on('data', (text) => (pod.stderr += text))
    child.on('message', ({ acknowledged, ...facts }) => {
      Object.assign(pod, facts)
      if (acknowledged === undefined) return
      this.acknowledged.push(acknowledged)
      pod.writes++
    })
    this.#all.push(pod)
    return pod
  }

  /** Replaces a pod as its platform would: one on a disk stops first, and one in memory when its successor is ready. */
  async replace(place, release, variables) {
    const old = this.pods[place]
    if (old !== undefined && this.#setup.hasDisks) await this.#stop(old)
    const pod = this.launch(place, release, variables)
    await this.#until(`${pod.name} to write`, () => pod.writes > 0)
    this.pods[place] = pod
    if (old !== undefined && !this.#setup.hasDisks) await this.#stop(old)
    const goals = this.pods.map(({ writes }) => writes + WRITES)
    await this.#until('all pods to write', () => this.pods.every(({ writes }, i) => writes >= goals[i]))
  }

  /** Returns the acknowledged keys that a running pod lacks in its database or in its standalone Map. */
  async lost() {
    const acknowledged = new Set(this.acknowledged)
    for (const pod of this.pods) Object.assign(pod, { keys: undefined }).child.send('keys')
    await this.#until('the keys', () => this.pods.every(({ keys }) => keys !== undefined))
    return this.pods.flatMap(({ keys }) => [...acknowledged.difference(new Set(keys))])
  }

  async #stop(pod) {
    pod.addresses = []
    pod.child.kill('SIGTERM')
    deepEqual(await pod.closed, [0, null], `${pod.name} has failed: ${pod.stderr}`)
  }

  async #until(what, holds) {
    const logs = () => this.#all.map(({ name, stderr }) => `${name}: ${stderr}`).join('\n')
    await vi.waitUntil(holds, 15_000 * TIME_FACTOR).catch(() => expect.unreachable(`waited in vain for ${what}\n${logs()}`))
  }

  async [Symbol.asyncDispose]() {
    for (const { child } of this.#all) child.kill('SIGKILL')
    for (const { closed } of this.#all) await closed
    this.#directory.remove()
  }
}

it.each([
  { hasDisks: true, readsPeers: true, step: { MOSAIK_REPLICAS: '3' } },
  { hasDisks: false, readsPeers: true, step: { MOSAIK_REPLICAS: '3', MOSAIK_IN_MEMORY: 'true' } },
  { hasDisks: true, readsPeers: false, step: {} },
  { hasDisks: false, readsPeers: false, step: {} },
])(
  "three unsized replicas are upgraded by the changelog's step, rolled back and upgraded again under load: %j",
  { timeout: 120_000 * TIME_FACTOR },
  async ({ step, ...setup }) => {
    await using service = new Service(setup)
    for (const place of PLACES) await service.replace(place, 'previous', {})
    if (setup.readsPeers) {
      const forgetful = service.launch('spare', 'current', {})
      expect([await forgetful.closed, forgetful.stderr]).toEqual([
        [1, null],
        expect.stringContaining('would be a replica of the database shop'),
      ])
    }
    // A platform's rollback also takes the new variables away.
    for (const release of ['current', 'previous', 'current']) {
      for (const place of PLACES) await service.replace(place, release, release === 'current' ? step : {})
      expect(await service.lost()).toEqual([])
    }
  },
)
