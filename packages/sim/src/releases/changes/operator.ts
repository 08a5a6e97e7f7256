import type { RunOptions, SeedOutcome } from '../../outcome.ts'
import type { ProgramRelease } from './program.ts'
import { ChangesRun } from './run.ts'
import { type LedgerHost, type LedgerProcess, LedgerService } from './service.ts'

/** Every generation that a run can reach, and one that no member ever accepts. */
const GENERATIONS = [1, 2, 3, 4, 9]

/** Runs the simulation of a group whose keys, images and rules change. */
export async function runChangesSeed(seed: string, options: RunOptions = {}): Promise<SeedOutcome> {
  const run = new ChangesRun(seed, options)
  const service = new LedgerService(run)
  const outcome = await run.play('releases', seed, [JSON.stringify(run.plan)], () => new ChangesOperator(run, service).play())
  // Open networks would keep the simulation in memory. The closes never finish, because virtual time has stopped.
  for (const network of service.networks) network.close().catch(() => {})
  return outcome
}

/** Changes a group as the manual says, with the mistakes and faults that meet such a change. */
class ChangesOperator {
  readonly #run: ChangesRun
  readonly #service: LedgerService
  readonly #warnedOf = new Set<ProgramRelease['mistake']>()

  constructor(run: ChangesRun, service: LedgerService) {
    this.#run = run
    this.#service = service
  }

  /** The release that all members run between two episodes. */
  get #release(): ProgramRelease {
    return (this.#service.members[0] as LedgerHost).release
  }

  async play(): Promise<number> {
    const [run, service] = [this.#run, this.#service]
    const first = { generation: 1, accepts: [1], rulesVersion: 0 }
    for (let i = 0; i < 3; i++) await service.add('voter', first)
    if (run.plan.hasObserver) await service.add('observer', first)
    await service.settle()
    if (run.draw.chance(0.3)) await service.add('guest', { ...first, generation: 9, accepts: GENERATIONS })
    await run.pass(10_000)
    let endedAt = run.now
    for (const episode of run.plan.episodes) {
      run.log(`episode: ${episode}`)
      await (episode === 'rotation' ? this.#rotate() : episode === 'rules' ? this.#changeRules() : this.#releaseCarelessly())
      endedAt = run.now
      await service.settle()
    }
    const settledInMs = run.now - endedAt
    await run.rest(service.members.flatMap(({ process }) => process?.group ?? []))
    return settledInMs
  }

  #some(hosts: readonly LedgerHost[], most = hosts.length): LedgerHost[] {
    return this.#run.draw.some(hosts, this.#run.draw.int(1, most))
  }

  async #roll(change: Partial<ProgramRelease>, hosts: readonly LedgerHost[] = this.#service.members): Promise<void> {
    for (const host of this.#run.draw.some(hosts, hosts.length)) {
      await this.#service.stop(host)
      await this.#service.start(host, { ...host.release, ...change })
      await this.#service.settle()
    }
  }

  async #accept(accepts: readonly number[]): Promise<void> {
    const run = this.#run
    if (run.draw.chance(0.3)) return this.#roll({ accepts })
    run.count('policies changed at run time')
    for (const host of run.draw.some(this.#service.members, Infinity)) {
      run.log(`${host.name} accepts ${accepts.join(', ')}`)
      host.process?.accept(accepts)
      host.release = { ...host.release, accepts }
      await run.pass(run.draw.around(500))
    }
  }

  /** Moves to the next key or image. One guest stays on the old one, and one has the new one too early. */
  async #rotate(): Promise<void> {
    const [run, service] = [this.#run, this.#service]
    const both = [this.#release.generation, this.#release.generation + 1] as const
    const guests: LedgerHost[] = []
    for (const generation of both) guests.push(await service.add('guest', { ...this.#release, generation, accepts: GENERATIONS }))
    await run.pass(run.draw.int(1_000, 8_000))
    await this.#accept(both)
    await service.settle([...service.members, ...guests])
    if (run.draw.chance(0.3)) {
      const canaries = this.#some(service.members, 2)
      for (const generation of both.toReversed()) await this.#roll({ generation }, canaries)
    }
    await this.#roll({ generation: both[1] })
    await this.#accept([both[1]])
    await run.pass(5_000)
    for (const guest of guests) await service.stop(guest, 'closes')
    run.count(run.plan.credential === 'jwt' ? 'new keys' : 'new images')
  }

  /** Restarts voters with another input of the group's id, and rolls them back. */
  async #releaseCarelessly(): Promise<void> {
    const [run, service, release] = [this.#run, this.#service, this.#release]
    const mistakes = (['validator', 'secret', 'setting', 'version'] as const).slice(0, run.plan.form === 'database' ? 2 : 4)
    // A store that an earlier mistake has created is opened without a second warning.
    const mistake = run.draw.pick(mistakes.filter((each) => !this.#warnedOf.has(each)))
    const isRefused = mistake === 'validator' || mistake === 'setting'
    if (!isRefused) this.#warnedOf.add(mistake)
    const hosts = run.draw.chance(0.7) ? service.voters : this.#some(service.voters)
    for (const next of [{ ...release, mistake }, release]) {
      await Promise.all(hosts.map((host) => service.stop(host)))
      for (const host of hosts) await service.start(host, next)
      await run.pass(next === release ? 0 : 25_000)
    }
    run.count(isRefused ? 'refused releases' : 'releases that warned')
  }

  async #changeRules(): Promise<void> {
    const [run, service] = [this.#run, this.#service]
    const { rulesVersion } = this.#release
    const next = { rulesVersion: rulesVersion + 1 }
    const having = (version: number): LedgerHost[] => service.members.filter(({ release }) => release.rulesVersion === version)
    let hasResolved = false
    const upgrade = (hosts: readonly LedgerHost[]): void => {
      const { name, process } = run.draw.pick(hosts)
      run.log(`${name} calls upgrade()`)
      process?.upgrade().then(
        () => (hasResolved = true),
        () => {},
      )
    }
    await this.#roll(next, run.draw.chance(0.3) ? service.voters : this.#some(service.members))
    await run.pass(run.draw.pick([0, 16_000]))
    if (having(rulesVersion).length > 0) upgrade(having(next.rulesVersion))
    else {
      // The call meets voters that have just died, and that return with the earlier release.
      const dead = this.#some(service.voters, 2)
      for (const host of dead) await service.stop(host, 'is killed')
      upgrade(service.members.filter((host) => !dead.includes(host)))
      await run.pass(run.draw.around(2_000))
      for (const host of dead) await service.start(host, { ...host.release, rulesVersion })
    }
    await service.settle()
    await this.#disturb(having(rulesVersion))
    await service.settle()
    if (run.draw.chance(0.4)) {
      run.count('rollbacks under a pending upgrade')
      return this.#roll({ rulesVersion }, having(next.rulesVersion))
    }
    await this.#roll(next, having(rulesVersion))
    await run.reach('changes-finish', 45_000, () => (hasResolved ? undefined : 'upgrade() has not resolved'))
    run.count('upgrades of the rules')
  }

  /** Takes the hosts away, and brings them back unchanged. Only voters may stay away for longer than `memberGrace`. */
  async #disturb(hosts: readonly LedgerHost[]): Promise<void> {
    const [run, service] = [this.#run, this.#service]
    const ms = run.draw.int(500, hosts.some(({ role }) => role === 'voter') ? 30_000 : 7_000)
    if (run.draw.chance(0.4)) {
      run.log(`${hosts.map(({ name }) => name).join(', ')} lose the network for ${ms} ms`)
      const heal = run.world.partition(hosts.map(({ process }) => (process as LedgerProcess).network))
      await run.pass(ms)
      return heal()
    }
    await Promise.all(hosts.map((host) => run.pass(run.draw.int(0, 1_500)).then(() => service.stop(host))))
    await run.pass(ms)
    for (const host of hosts) await service.start(host)
  }
}
