import type { MapWriter } from '@mosaik/node'
import { usesClients } from '../form.ts'
import { describePlan } from '../operations/plan.ts'
import { ReleasesOracle } from './oracle.ts'
import type { PlatformOperation, ReleaseEpisode, Rollout, SecondFault, ServiceRelease } from './plan.ts'
import type { Pod, PodPlatform } from './platform.ts'
import type { ReleasesRun } from './run.ts'

/** The time in which pods must become ready. It includes the longest fault, a backoff and a recovery. */
const PROGRESS_MS = 180_000
/** The time until a person steps in. Every fault has ended by then. */
const PERSON_MS = 100_000

const isReady = (pod: Pod): boolean => pod.process?.network.isReady === true

/** Performs the operations and faults of a plan. It acts on readiness alone. */
export class ReleaseOperator {
  readonly #run: ReleasesRun
  readonly #platform: PodPlatform
  readonly #oracle: ReleasesOracle
  #release: ServiceRelease

  constructor(run: ReleasesRun, platform: PodPlatform) {
    this.#run = run
    this.#platform = platform
    this.#oracle = new ReleasesOracle(run, platform)
    this.#release = run.plan.first
  }

  /** Returns how long the service took to settle after the last episode. */
  async play(): Promise<number> {
    const { seed, service, episodes } = this.#run.plan
    if (usesClients(seed)) await this.#platform.startClients()
    for (let i = 0; i < service.replicas; i++) await this.#platform.create(this.#release)
    let settledInMs = await this.#settle()
    for (const episode of episodes) settledInMs = await this.#playEpisode(episode)
    await this.#run.rest(this.#platform.processes.flatMap(({ maps }) => [...maps.values()].map(({ group }) => group)))
    return settledInMs
  }

  async #playEpisode({ idleMs, operation, fault }: ReleaseEpisode): Promise<number> {
    await this.#run.pass(idleMs)
    this.#run.log(describePlan(operation))
    this.#run.count(operation.type)
    this.#platform.ended.length = 0
    let isOver = false
    if (fault !== undefined) this.#standBy(operation, () => isOver).catch(this.#run.surprise)
    await Promise.all([fault && this.#cause(fault), this.#perform(operation)])
    const settledInMs = await this.#settle()
    isOver = true
    return settledInMs
  }

  /** Voters on disk are awaited without limit. So a person calls `recover()` if a fault has kept them from handing over. */
  async #standBy(operation: PlatformOperation, isOver: () => boolean): Promise<void> {
    const run = this.#run
    const { ended } = this.#platform
    const changesDataDir = 'change' in operation && operation.change === 'hasDataDir'
    const discardsVolumes = operation.type === 'surge' || operation.type === 'blue/green'
    const isMajorityDiscarded = (): boolean =>
      ended.filter(({ pod, wasHindered }) => (changesDataDir && pod.release.hasDataDir) || (discardsVolumes && wasHindered)).length >=
      run.majority
    while (!isOver() && !isMajorityDiscarded()) await run.pass(100)
    if (isOver()) return
    this.#oracle.mayNeedRecovery = true
    if (await run.until(isOver, PERSON_MS, 1_000)) return
    for (const { group } of this.#platform.processes.flatMap(({ maps }) => [...maps.values()])) await this.#recover(group)
  }

  async #recover(group: MapWriter<string, number>['group']): Promise<void> {
    if (group.leader !== undefined) return
    this.#run.count('recoveries by hand')
    this.#run.log('recover()')
    await group.recover().catch((error: unknown) => this.#run.log(String(error)))
  }

  async #settle(): Promise<number> {
    const since = this.#run.now
    await this.#run.until(() => this.#platform.pods.every((pod) => !pod.isTerminating), PROGRESS_MS)
    await this.#gate()
    await this.#oracle.expectWrites()
    await this.#oracle.expectState()
    return this.#run.now - since
  }

  /** Waits until every pod is ready or exempt. */
  #gate(isExempt: (pod: Pod) => boolean = () => false): Promise<void> {
    return this.#run.reach('rollouts-finish', PROGRESS_MS, () => {
      const pod = this.#platform.wanted.find((each) => !isReady(each) && !isExempt(each))
      return pod && `${pod.name} is not ready: ${pod.process?.network.whyNotReady() ?? 'it is down'}`
    })
  }

  #perform(operation: PlatformOperation): Promise<void> {
    if (operation.type === 'blue/green') return this.#switchOver()
    if (operation.type === 'even split') return this.#splitEvenly()
    if (operation.type === 'drain') return this.#drain(operation.awayMs)
    if (operation.type === 'outage') return this.#outage(operation)
    return this.#deploy(operation)
  }

  async #deploy(rollout: Rollout): Promise<void> {
    const { change, rollback } = rollout
    const previous = this.#release
    const next = { ...previous, ...(change && { [change]: !previous[change] }) }
    await this.#roll(next, rollout, rollback?.pods)
    if (rollback === undefined) return
    await this.#run.pass(rollback.afterMs)
    this.#run.log('rollback')
    this.#run.count('rollbacks')
    await this.#roll(previous, rollout)
    if (rollout.type === 'surge' && previous.hasDataDir && previous.hasCoupons && !next.hasCoupons) await this.#recoverDropped(previous)
  }

  /** The surge has discarded volumes of a dropped collection. If those were its majority, a person calls `recover()`. */
  async #recoverDropped(release: ServiceRelease): Promise<void> {
    const run = this.#run
    const platform = this.#platform
    const groups = (): MapWriter<string, number>['group'][] => platform.processes.flatMap(({ maps }) => maps.get('coupons')?.group ?? [])
    const isLed = (): boolean => !platform.pods.some((pod) => pod.isTerminating) && groups().some(({ leader }) => leader !== undefined)
    if (await run.until(isLed, PERSON_MS, 1_000)) return
    if (platform.ended.filter(({ pod }) => pod.release === release).length < run.majority) return
    for (const group of groups()) await this.#recover(group)
  }

  /** Replaces the pods of other releases, the newest first. Stops as soon as it has started `limit` pods. */
  async #roll(release: ServiceRelease, { type, pauseMs }: Rollout, limit = Infinity): Promise<void> {
    const platform = this.#platform
    const run = this.#run
    this.#release = release
    let started = 0
    for (const old of platform.wanted.filter((pod) => pod.release !== release).reverse()) {
      const othersReady = (): Promise<void> => this.#gate((pod) => pod === old)
      if (type === 'in place') {
        await othersReady()
        await platform.terminate(old)
      }
      // A rollback can find the surge pod still there.
      if (platform.wanted.length <= run.plan.service.replicas) {
        await platform.create(release, type === 'in place' ? { volume: old.volume } : {})
        if (++started === limit) return
        await othersReady()
        await run.pass(pauseMs)
      }
      if (type === 'surge') {
        await othersReady()
        platform.terminate(old).catch(run.surprise)
      }
    }
  }

  async #switchOver(): Promise<void> {
    const platform = this.#platform
    const blue = platform.wanted
    for (let i = 0; i < blue.length; i++) await platform.create(this.#release, { isJoinOnly: true })
    await this.#gate((pod) => blue.includes(pod))
    await Promise.all(blue.map((pod) => platform.terminate(pod)))
    for (const pod of platform.pods) pod.isJoinOnly = false
  }

  async #splitEvenly(): Promise<void> {
    await this.#platform.create(this.#release)
    await this.#gate()
    await this.#cause({ type: 'partition', afterMs: 0, forMs: 45_000 })
    await this.#gate()
    await this.#platform.terminate(this.#run.draw.pick(this.#platform.wanted))
  }

  async #drain(awayMs: number): Promise<void> {
    const pod = this.#run.draw.pick(this.#platform.wanted)
    await this.#platform.terminate(pod)
    await this.#run.pass(awayMs)
    await this.#platform.create(pod.release, { volume: pod.volume })
  }

  async #outage({ awayMs, isGraceful, losesDisk }: Extract<PlatformOperation, { type: 'outage' }>): Promise<void> {
    const platform = this.#platform
    const run = this.#run
    const minority = run.plan.service.replicas - run.majority
    const victims = run.draw.some(platform.wanted, 2 * minority)
    const first = victims.slice(0, minority)
    for (const pod of first) {
      if (isGraceful) await platform.stop(pod)
      else platform.kill(pod)
    }
    await Promise.all([run.pass(awayMs), this.#oracle.expectWrites()])
    if (this.#release.hasDataDir) {
      for (const pod of victims.slice(minority)) {
        platform.kill(pod)
        if (losesDisk) pod.volume = platform.createVolume()
      }
      for (const pod of first) await platform.start(pod)
      await this.#oracle.expectWrites()
    }
    for (const pod of victims) await platform.start(pod)
  }

  async #cause({ type, afterMs, forMs }: SecondFault): Promise<void> {
    const platform = this.#platform
    const run = this.#run
    if (type !== 'new pods cut off') await run.pass(afterMs)
    const size = platform.pods.length
    const sizes = {
      kill: 1,
      'lost disk': 1,
      'full disk': 1,
      'failing disk': 1,
      'all disks full': size,
      partition: size >> 1,
      'new pods cut off': 0,
    }
    const victims = run.draw.some(platform.pods, sizes[type])
    run.log(`fault: ${type} ${victims.map(({ name }) => name).join(', ')}`)
    run.count('second faults')
    if (type === 'partition') platform.cutOff(victims, () => run.draw.chance(0.5))
    if (type === 'new pods cut off') platform.cutOff([], () => true)
    const killed = type === 'kill' || type === 'lost disk' ? victims : []
    for (const pod of killed) platform.kill(pod)
    for (const pod of victims) {
      if (type === 'lost disk') pod.volume = platform.createVolume()
      if (type === 'full disk' || type === 'all disks full') pod.volume.trouble = 'full'
      if (type === 'failing disk') pod.volume.trouble = 'failing'
    }
    await run.pass(forMs)
    run.log('the fault ends')
    platform.heal()
    for (const { volume } of victims) volume.trouble = undefined
    for (const pod of killed) await platform.backOff(pod)
  }
}
