import { format } from 'node:util'
import { fileLog, MosaikError, type Network, secretKey } from '@mosaik/node'
import { type LedgerPolicy, issuerOf, type Ledger, openLedger, type ProgramRelease } from './program.ts'
import type { ChangesRun } from './run.ts'

/** Time within which a changed policy drops a peer, ms. */
const DROP_MS = 1_000

export interface LedgerProcess extends LedgerPolicy, Ledger {
  readonly network: Network
  readonly warnings: readonly string[]
}

/** A machine on which the program runs. A guest has the group's key and accepts everyone, but is never released again. */
export interface LedgerHost {
  readonly name: string
  readonly role: 'voter' | 'observer' | 'guest'
  release: ProgramRelease
  process: LedgerProcess | undefined
  /** The last acknowledged write that a process on this host's disk has shown. */
  held?: number | undefined
}

/** Runs the processes and their writes, and checks the invariants. */
export class LedgerService {
  readonly hosts: LedgerHost[] = []
  /** Every node that has run. */
  readonly networks: Network[] = []
  readonly #run: ChangesRun
  readonly #admit: ReturnType<typeof issuerOf>
  readonly #acknowledged: number[] = []
  /** For each write, the time of its call. */
  readonly #calledAt: number[] = []
  /** For each generation, the last time at which a member accepted it. */
  readonly #acceptedAt = new Map<number, number>()

  constructor(run: ChangesRun) {
    this.#run = run
    this.#admit = issuerOf(run)
    run.every(500, () => this.#write())
    run.every(250, () => this.hosts.forEach((host) => this.#check(host)))
  }

  get members(): LedgerHost[] {
    return this.hosts.filter(({ role }) => role !== 'guest')
  }

  get voters(): LedgerHost[] {
    return this.hosts.filter(({ role }) => role === 'voter')
  }

  async add(role: LedgerHost['role'], release: ProgramRelease): Promise<LedgerHost> {
    const host: LedgerHost = { name: `${role}${this.hosts.length + 1}`, role, release, process: undefined }
    this.hosts.push(host)
    await this.start(host, release)
    return host
  }

  async start(host: LedgerHost, release: ProgramRelease = host.release): Promise<void> {
    const run = this.#run
    const { name, role } = host
    const warnings: string[] = []
    const info = (...parts: unknown[]): void => run.detail?.(`${name}: ${format(...parts)}`)
    const warn = (...parts: unknown[]): void => {
      warnings.push(format(...parts))
      info(...parts)
    }
    const storage = (id: string) => fileLog(`/data/${id}`, { disk: run.world.disk(name).mount() })
    const network = await run.world.node('changes', {
      replicas: 3,
      logger: { debug: info, info, warn, error: warn },
      bootstrap: this.hosts.flatMap(({ process }) => process?.network.local.addresses ?? []),
      ...(role === 'voter' ? { secretKey: secretKey(`changes ${run.seed} ${name}`), groups: { storage } } : { client: true }),
    })
    this.networks.push(network)
    const admission = await this.#admit(network, release)
    host.release = release
    host.process = { network, warnings, ...admission, ...openLedger(network, run.plan, release, admission.validator) }
    run.log(`start ${name} (${network.local.id.slice(-6)}) with ${JSON.stringify(release)}`)
  }

  async stop(host: LedgerHost, how: 'closes' | 'is killed' = this.#run.draw.pick(['closes', 'is killed'] as const)): Promise<void> {
    const { network } = host.process as LedgerProcess
    this.#run.log(`${host.name} ${how}`)
    host.process = undefined
    if (how === 'closes') await network.close({ timeout: '3s' })
    this.#run.world.vanish(network)
    this.#run.world.disk(host.name).killAll()
  }

  /** Waits until the hosts are ready, and agree on all writes that were acknowledged before this call. */
  async settle(hosts: readonly LedgerHost[] = this.members): Promise<void> {
    const keys = [...this.#acknowledged]
    await this.#run.reach('changes-finish', 90_000, () => {
      const late = hosts.find(({ process }) => process?.network.isReady !== true)
      if (late !== undefined) return `${late.name} is not ready: ${late.process?.network.whyNotReady().join('; ')}`
      return this.#acknowledged.length > keys.length ? undefined : 'no write was acknowledged'
    })
    await this.#run.reach('writes-stay', 30_000, () => {
      const states = hosts.map(({ process }) => process?.read())
      const key = keys.find((each) => states.some((state) => state?.has(each) !== true || state.get(each) !== states[0]?.get(each)))
      return key === undefined ? undefined : `write ${key} is ${states.map((state) => String(state?.get(key))).join(', ')}`
    })
  }

  #write(): void {
    const run = this.#run
    const writers = this.members.flatMap(({ process, release }) => (release.mistake === undefined ? (process ?? []) : []))
    if (writers.length === 0) return
    const key = this.#calledAt.push(run.now) - 1
    const acknowledge = (): void => {
      this.#acknowledged.push(key)
      run.count('acknowledged writes')
    }
    run.draw
      .pick(writers)
      .write(key)
      .then(acknowledge, (error: unknown) => MosaikError.is(error) || run.surprise(error))
  }

  #check(host: LedgerHost): void {
    const run = this.#run
    const { name, role, release, process, held } = host
    if (role !== 'guest') for (const generation of release.accepts) this.#acceptedAt.set(generation, run.now)
    if (process === undefined) return
    if (role === 'guest') {
      const until = (this.#acceptedAt.get(release.generation) ?? -Infinity) + DROP_MS
      const leaked = process
        .read()
        .keys()
        .find((key) => (this.#calledAt[key] as number) > until)
      if (leaked !== undefined) run.violate('only-admitted', `${name} of generation ${release.generation} has received write ${leaked}`)
      return
    }
    const failure = process.network.groups.unready().find(({ error }) => error !== undefined)
    if (failure !== undefined && release.mistake === undefined) run.violate('rollbacks-work', `${name}: ${failure.reason}`)
    if (role !== 'voter' || !process.network.isReady) return
    const state = process.read()
    const mayBeEmpty = release.mistake === 'secret' || release.mistake === 'version'
    if (held === undefined || state.has(held)) host.held = this.#acknowledged.findLast((key) => state.has(key))
    else if (!mayBeEmpty || !process.warnings.some((text) => text.includes(`another ${release.mistake}`)))
      run.violate('never-empty', `${name} is ready without write ${held}, which its directory holds`)
  }
}
