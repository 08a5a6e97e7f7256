import { MosaikError } from '@mosaik/node'
import type { MapWriter } from '@mosaik/node'
import { usesDatabase } from '../form.ts'
import type { Pod, PodPlatform } from './platform.ts'
import type { ReleasesRun } from './run.ts'

const WRITE_EVERY_MS = 2_000
/** The longest time without a write, which allows for `recoveryTimeout` and an election. */
const RESUME_MS = 50_000

type Handle = MapWriter<string, number>

/** Writes through every pod, and judges the results. */
export class ReleasesOracle {
  /** Whether the platform has given up a majority of the voters that could not hand over. */
  mayNeedRecovery = false
  readonly #run: ReleasesRun
  readonly #platform: PodPlatform
  /** The acknowledged keys. `isOrphaned` is set once the platform may have discarded their copies. */
  readonly #writes: { readonly map: string; readonly key: string; isOrphaned: boolean }[] = []
  readonly #busy = new Set<Handle>()
  /** When each handle's latest acknowledged write was called. */
  readonly #wroteAt = new Map<Handle, number>()
  /** The lineages that have acknowledged a write in this episode, and when each did so first. */
  #lineages: { readonly map: string; readonly id: string; readonly since: number }[] = []
  readonly #voters = new Map<Handle, string>()
  /** The pods that can have received their state from one without `existing`. A state that they have started themselves excuses no fork. */
  readonly #joined = new Set<Pod>()
  #isSplitInSurge = false
  #mayFork = false
  #dueSince = 0
  #keys = 0

  constructor(run: ReleasesRun, platform: PodPlatform) {
    this.#run = run
    this.#platform = platform
    run.every(100, () => this.#observe())
    run.every(WRITE_EVERY_MS, () => {
      for (const { maps, isClosing, copy } of platform.processes) {
        if (isClosing) continue
        for (const [map, handle] of maps) {
          for (const key of readableKeys(handle)) copy.keys.add(key)
          if (!this.#busy.has(handle)) this.#write(map, handle).catch(run.surprise)
        }
      }
      for (const { orders } of platform.clients) if (!this.#busy.has(orders)) this.#write('orders', orders).catch(run.surprise)
    })
  }

  /** Waits until every running pod and client has written to each of its Maps. */
  async expectWrites(): Promise<void> {
    const since = this.#run.now
    await this.#run.reach('majority-writes', RESUME_MS, () =>
      this.#findProblem((handle) =>
        (this.#wroteAt.get(handle) ?? -1) >= since ? undefined : `accepts no write: ${handle.group.status().missing ?? 'it has a leader'}`,
      ),
    )
  }

  /** Ends an episode. An orphaned write must survive only if a remaining copy has held it. */
  async expectState(): Promise<void> {
    const { processes } = this.#platform
    if (this.mayNeedRecovery) for (const write of this.#writes) write.isOrphaned = true
    const due = this.#writes.filter(({ key, isOrphaned }) => !isOrphaned || processes.some(({ copy }) => copy.keys.has(key)))
    await this.#run.reach('writes-stay', RESUME_MS, () =>
      this.#findProblem((handle, name, hasCopy) => {
        if (!hasCopy) return undefined
        const lost = due.filter(({ map, key }) => map === name && !handle.has(key))
        return lost.length === 0 ? undefined : `lacks ${lost.length} writes, from "${lost[0]?.key}" to "${lost.at(-1)?.key}"`
      }),
    )
    this.#lineages = []
    this.#mayFork = false
    this.mayNeedRecovery = false
  }

  #findProblem(problemOf: (handle: Handle, map: string, hasCopy: boolean) => string | undefined): string | undefined {
    for (const { name, process } of this.#platform.pods) {
      for (const [map, handle] of process?.maps ?? []) {
        const problem = problemOf(handle, map, true)
        if (problem !== undefined) return `${map} on ${name} ${problem}`
      }
    }
    for (const { name, orders, copies } of this.#platform.clients) {
      const problem = problemOf(orders, 'orders', copies !== undefined)
      if (problem !== undefined) return `orders on ${name} ${problem}`
    }
    return undefined
  }

  #logVoters(): void {
    for (const { name, process } of this.#platform.pods) {
      for (const [map, handle] of process?.maps ?? []) {
        if (!handle.group.isLeader) continue
        const voters = handle.group.members.value.filter(({ standing }) => standing === 'voter')
        const text = voters.map(({ peerId }) => this.#platform.names.get(peerId)).join(', ')
        if (this.#voters.get(handle) !== text) this.#run.log(`${name} leads ${map} with the voters ${text}`)
        this.#voters.set(handle, text)
      }
    }
  }

  #observe(): void {
    this.#logVoters()
    const run = this.#run
    const { pods, processes } = this.#platform
    const { replicas } = run.plan.service
    for (const { copies } of this.#platform.clients)
      copies?.check(processes.flatMap(({ network, isClosing }) => (isClosing ? [] : network.database('shop'))))
    for (const { copy, network } of processes) copy.hasState ||= network.isReady
    // A volume counts as a copy of the state only while its pod uses it.
    for (const { release, volume } of pods) volume.hasState &&= release.hasDataDir
    if (pods.some(({ release }) => !release.hasCoupons)) for (const write of this.#writes) write.isOrphaned ||= write.map === 'coupons'

    for (const pod of pods) {
      const reachesOldPod = pods.some(({ isJoinOnly, isCutOff }) => !isJoinOnly && isCutOff === pod.isCutOff)
      if (pod.process?.copy.hasState === true && reachesOldPod) this.#joined.add(pod)
    }
    const founders = pods.filter((pod) => pod.process !== undefined && (!pod.isJoinOnly || this.#joined.has(pod)))
    this.#mayFork ||= founders.length >= replicas + run.majority || pods.some(({ release }) => !release.hasReplicas)

    const sides = [false, true].map((side) => pods.filter((pod) => pod.isCutOff === side && isIntact(pod)))
    const majority = sides.find((side) => 2 * side.length > Math.max(replicas, pods.length))
    // Among more than `replicas` pods, the larger side of a partition need not have the voters.
    this.#isSplitInSurge = pods.some(({ isCutOff }) => isCutOff) && (this.#isSplitInSurge || pods.length > replicas)
    // A pod in memory does not take the seat of the disk that it replaces, so the other disks are needed (docs/reference/nodes.md).
    const isDiskAwaited =
      this.#platform.ended.some(({ pod }) => pod.release.hasDataDir) &&
      pods.some(({ release }) => !release.hasDataDir) &&
      pods.some((pod) => pod.release.hasDataDir && majority?.includes(pod) !== true)
    if (majority === undefined || isDiskAwaited || this.#isSplitInSurge || this.mayNeedRecovery) this.#dueSince = run.now
    else if (run.now - this.#dueSince > RESUME_MS) {
      const cause = majority[0]?.process?.network.whyNotReady()
      run.violate('majority-writes', `${majority.map(({ name }) => name).join(', ')} have not written for ${RESUME_MS} ms: ${cause}`)
    }
  }

  async #write(map: string, handle: Handle): Promise<void> {
    const run = this.#run
    const calledAt = run.now
    const key = `${++this.#keys} at ${Math.round(calledAt / 1000)} s`
    this.#busy.add(handle)
    try {
      const { version } = await handle.insert(key, 0)
      run.count('acknowledged writes')
      this.#writes.push({ map, key, isOrphaned: false })
      this.#wroteAt.set(handle, calledAt)
      if (map === 'orders') this.#dueSince = run.now
      this.#checkLineage(map, version.lineage, calledAt)
    } catch (error) {
      if (!MosaikError.is(error)) throw error
      run.detail?.(`write "${key}" to ${map}: ${error.message}`)
      if (error.code === 'ERR_STORAGE') this.#checkFailure(map, handle, error)
    } finally {
      this.#busy.delete(handle)
    }
  }

  #checkFailure(map: string, handle: Handle, error: Error): void {
    for (const { name, process, volume } of this.#platform.pods) {
      if (process?.maps.get(map) !== handle || process.isClosing) continue
      const what = `${map} on ${name} has failed: ${error.message}`
      if (!volume.hasFailed) this.#run.violate('sound-disks-work', what)
      if (
        !new RegExp(`^mosaik_groups_failed.*"${usesDatabase(this.#run.plan.seed) ? 'shop' : map}".* 1$`, 'm').test(
          process.network.metrics.text(),
        )
      )
        this.#run.violate('failures-show', `no series shows that ${what}`)
    }
  }

  /** A fork shows when a lineage accepts a call that began after a later lineage had acknowledged one. */
  #checkLineage(map: string, id: string, calledAt: number): void {
    const run = this.#run
    const lineages = this.#lineages.filter((lineage) => lineage.map === map)
    const own = lineages.find((lineage) => lineage.id === id)
    if (own === undefined) {
      this.#lineages.push({ map, id, since: run.now })
      run.log(`${map} accepts writes in lineage ${id.slice(0, 8)}`)
      return
    }
    const rival = lineages.find(({ since }) => since > own.since && since < calledAt)
    if (rival === undefined) return
    if (this.#mayFork) run.count('writes in permitted forks')
    else run.violate('one-lineage', `${map} accepts writes in the lineages ${id.slice(0, 8)} and ${rival.id.slice(0, 8)}`)
  }
}

/** A member of an excused group refuses reads until it has caught up. */
function readableKeys(handle: Handle): Iterable<string> {
  try {
    return handle.keys()
  } catch (error) {
    if (MosaikError.is(error, 'ERR_OFFLINE') && !handle.isOnline) return []
    throw error
  }
}

function isIntact({ process, release, volume }: Pod): boolean {
  return process !== undefined && !process.isClosing && process.copy.hasState && !(release.hasDataDir && volume.trouble !== undefined)
}
