import assert from 'node:assert/strict'
import { execFile, execFileSync, spawn } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import dns from 'dns-packet'
import { eventually, send } from './load.ts'
import { CONTAINERS, probesOf, type Role } from './manifests.ts'
import { ROOT } from './project.ts'

/** A pod's address is `prefix` and a number. With `nodad`, an IPv6 address is usable at once. */
const FAMILIES = {
  4: { prefix: '10.77.0.', mask: '/24', record: 'A' },
  6: { prefix: 'fd77::', mask: '/64 nodad', record: 'AAAA' },
} as const
const SERVICE_NAME = 'shop-peers.default.svc.cluster.local'
const VARIABLES = {
  HOST: /^ENV HOST=(.*)/m.exec(readFileSync(new URL('../Dockerfile', import.meta.url), 'utf8'))?.[1],
  MOSAIK_ZERO_CONFIG: 'off',
  MOSAIK_NETWORK_ID: 'shop',
  MOSAIK_NETWORK_SECRET: 'a secret that only this test knows',
}

const NODE = [process.execPath, '--conditions=@mosaik/source']
const MOSAIK = join(ROOT, 'apps/mosaik/src/main.ts')

export interface Pod {
  readonly name: string
  readonly role: Role
  readonly address: string
  /** The address as a URL has it. */
  readonly host: string
  readonly dataDir: string | undefined
  readonly child: ChildProcess
  readonly exited: Promise<unknown[]>
  /** Whether the load balancer sends requests to it. */
  isServing: boolean
}

const run = (command: string): void => void execFileSync('sh', ['-ec', command])

/**
 * Plays the parts of Kubernetes that the manifests use: pods with an address, a host name and process ids of their own, a headless service,
 * readiness probes and a load balancer. The calling process must be root in a network and mount namespace of its own.
 */
export class Cluster {
  readonly pods: Set<Pod> = new Set()
  /** The standard output and error of all pods. */
  readonly log: string[] = []
  readonly #family: 4 | 6
  #started = 0
  #turn = 0

  constructor(directory: string, family: 4 | 6 = 4) {
    this.#family = family
    const { prefix, mask } = FAMILIES[family]
    const gateway = `${prefix}1`
    const resolver = createSocket(`udp${family}`).unref()
    const configuration = join(directory, 'resolv.conf')
    writeFileSync(configuration, `nameserver ${gateway}\nsearch default.svc.cluster.local\noptions ndots:5\n`)
    run(`mount --bind ${configuration} /etc/resolv.conf; mount -t tmpfs tmpfs /run; ip link set lo up`)
    // A bridge without a MAC address of its own borrows a port's. Deleting that pod would cut the others off from the gateway.
    run(`ip link add pods address 02:00:00:00:00:01 type bridge; ip address add ${gateway}${mask} dev pods; ip link set pods up`)
    resolver.on('message', (bytes, { address, port }) => resolver.send(this.#answer(bytes), port, address)).bind(53, gateway)
  }

  readonly pick = (): string | undefined => {
    const serving = [...this.pods].filter(({ isServing }) => isServing)
    const pod = serving[this.#turn++ % serving.length]
    return pod && `http://${pod.host}:3000`
  }

  podsOf(role: Role): Pod[] {
    return [...this.pods].filter((pod) => pod.role === role)
  }

  /** Starts a pod of `project` at a new address, and resolves when its probes pass. */
  async start(role: Role, project: string, dataDir?: string): Promise<Pod> {
    const name = `shop-${++this.#started}`
    const { prefix, mask } = FAMILIES[this.#family]
    const address = `${prefix}${this.#started + 1}`
    const host = this.#family === 6 ? `[${address}]` : address
    run(`ip netns add ${name}; ip link add ${name} type veth peer name eth0 netns ${name}; ip link set ${name} master pods up
      ip -n ${name} address add ${address}${mask} dev eth0; ip -n ${name} link set eth0 up; ip -n ${name} link set lo up`)
    const container = [
      'unshare',
      '--pid',
      '--uts',
      '--fork',
      '--kill-child',
      '--mount-proc',
      'sh',
      '-c',
      `hostname ${name}; exec "$@"`,
      '-',
    ]
    const [command, ...words] = CONTAINERS[role].command
    const program = [...NODE, ...(command === 'mosaik' ? [MOSAIK] : []), ...words]
    const child = spawn('ip', ['netns', 'exec', name, ...container, ...program], { cwd: project, env: environment(role, dataDir) })
    for (const output of [child.stdout, child.stderr]) output.on('data', (text) => this.log.push(`${name}: ${text}`))
    const pod: Pod = { name, role, address, host, dataDir, child, exited: once(child, 'exit'), isServing: false }
    this.pods.add(pod)
    for (const url of probesOf(role, host)) await eventually(() => send('GET', url))
    pod.isServing = role === 'web'
    return pod
  }

  /** Sends a signal to the service and deletes its pod when it has ended. After SIGTERM the exit code must be 0. */
  async stop(pod: Pod, signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    pod.isServing = false
    const { pid } = pod.child
    process.kill(Number(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8')), signal)
    const [code] = await pod.exited
    if (signal === 'SIGTERM') assert.equal(code, 0, `exit code of ${pod.name}`)
    this.pods.delete(pod)
    run(`ip link delete ${pod.name}; ip netns delete ${pod.name}`)
  }

  /** Drops the traffic from the other pods to this one, but not that of the load. Returns a function that restores it. */
  cutOff({ address }: Pod): () => void {
    const others = [...this.pods].filter((other) => other.address !== address)
    const route = (verb: string): void => others.forEach(({ name }) => run(`ip -n ${name} route ${verb} blackhole ${address}`))
    route('add')
    return () => route('delete')
  }

  mosaik(pod: Pod, ...words: string[]): Promise<string> {
    return this.exec(pod, MOSAIK, ...words)
  }

  /** Runs a program inside a pod with the variables of its service, as `kubectl exec` does. */
  async exec(pod: Pod, ...words: string[]): Promise<string> {
    const command = ['netns', 'exec', pod.name, ...NODE, ...words]
    return (await promisify(execFile)('ip', command, { env: environment(pod.role, pod.dataDir), timeout: 90_000 })).stdout
  }

  #answer(bytes: Buffer): Buffer {
    const { id, questions = [] } = dns.decode(bytes)
    const replicas = this.podsOf('replica')
    const isKnown = questions[0]?.name === SERVICE_NAME && replicas.length > 0
    const { record } = FAMILIES[this.#family]
    const pods = isKnown && questions[0]?.type === record ? replicas : []
    const answers = pods.map(({ address }) => ({ type: record, name: SERVICE_NAME, ttl: 5, data: address }))
    const NAME_ERROR = 3
    return dns.encode({
      type: 'response',
      id,
      questions,
      answers,
      flags: dns.AUTHORITATIVE_ANSWER | dns.RECURSION_AVAILABLE | (isKnown ? 0 : NAME_ERROR),
    })
  }
}

function environment(role: Role, dataDir: string | undefined): NodeJS.ProcessEnv {
  const own = Object.fromEntries(CONTAINERS[role].env.map(({ name, value }) => [name, value]))
  return { ...process.env, ...own, ...VARIABLES, ...(dataDir !== undefined && { MOSAIK_DATA_DIR: dataDir }) }
}
