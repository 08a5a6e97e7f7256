import { cbor } from '@mosaik/core'
import type { Index } from '@mosaik/raft'
import type { GroupsSim, RegisterProbe } from './groups-sim.ts'
import { changesIn, Histories, type History } from './histories.ts'
import { diskOf } from './lifecycle.ts'
import type { MemberMachine, MemberRun } from './members-sim.ts'
import type { Numbered, SeenEntry } from './oracle.ts'

/** Time for which two running members must have been able to reach each other, before neither counts as alone, in ms. */
const TOGETHER_MS = 2_000
const COMMANDS = cbor<Numbered>()

/** A member's step that has removed a change from its volume. */
export interface Drop {
  readonly run: MemberRun
  readonly at: number
  /** Whether the member had applied the change, or stored a commit index that covers it. After a restart, only what was stored counts. */
  readonly isKnown: boolean
  /** Whether a restored volume without the change had outgrown the member's log by then, while that member was away. */
  readonly isOutgrown: boolean
}

interface Volume {
  readonly machine: MemberMachine
  /** The ids of the changes in its log and its state, each with whether the member knows it to be committed. */
  changes: Map<number, boolean>
  /** The index of the last entry that its log has had. */
  last: Index
  /** Set once it is restored. For each index that its log has reached since, the machines that were away then. */
  growth?: Map<Index, readonly MemberMachine[]>
}

/** Records from the stores and machines which changes each volume has, and how it has lost others. It serves a plan with one group. */
export class Volumes {
  /** For each change, the drops since a restore has last removed it from a volume. */
  readonly drops: Map<number, Drop[]> = new Map()
  /** The changes that a restore has removed from a volume. */
  readonly undone: Set<number> = new Set()
  readonly #sim: GroupsSim
  readonly #histories = new Histories()
  readonly #states = new Map<MemberRun, History | undefined>()
  readonly #byDisk = new Map<string, Volume>()
  readonly #byRun = new Map<MemberRun, Volume>()
  readonly #ids = new WeakMap<SeenEntry, readonly number[]>()

  constructor(sim: GroupsSim) {
    this.#sim = sim
  }

  probe(): RegisterProbe {
    return {
      onOpened: (run) => this.#onOpened(run),
      onAppend: (run, entry) => this.#onAppend(run, entry),
      onCommit: (run, entry) => {
        for (const id of this.#idsIn(entry)) this.#byRun.get(run)?.changes.set(id, true)
      },
      onApply: (run, applied) => {
        this.#states.set(run, this.#histories.extend(this.#states.get(run), applied))
        this.#byRun.get(run)?.changes.set(applied.change.id, true)
      },
      onInstall: (run, state) => {
        this.#states.set(run, this.#histories.of(state))
        this.#compare(run)
      },
      onTruncate: (run) => this.#compare(run),
      onReset: (run) => this.#compare(run),
      onReplaced: (run) => this.#compare(run),
      onRestored: (machine) => this.#onRestored(machine),
    }
  }

  stateOf(run: MemberRun): History | undefined {
    return this.#states.get(run)
  }

  /** Whether a directory that the operator has moved away has the change. */
  isMovedAway(id: number): boolean {
    return this.#byDisk.entries().some(([disk, { machine, changes }]) => disk !== diskOf(machine, 0) && changes.has(id))
  }

  #volumeOf(machine: MemberMachine): Volume {
    const volume = this.#byDisk.get(diskOf(machine, 0)) ?? { machine, changes: new Map(), last: 0 }
    this.#byDisk.set(diskOf(machine, 0), volume)
    return volume
  }

  #onOpened(run: MemberRun): void {
    const volume = this.#volumeOf(run.proc.machine)
    const { log, state } = run.asked
    this.#byRun.set(run, volume)
    volume.last = log.last.index
    volume.changes = new Map()
    for (const entry of log.entries) for (const id of this.#idsIn(entry)) volume.changes.set(id, entry.index <= (state?.commit ?? 0))
    for (const { change } of changesIn(this.#states.get(run))) volume.changes.set(change.id, true)
  }

  #onAppend(run: MemberRun, entry: SeenEntry): void {
    const volume = this.#byRun.get(run) as Volume
    for (const id of this.#idsIn(entry)) if (!volume.changes.has(id)) volume.changes.set(id, false)
    volume.last = entry.index
    volume.growth?.set(
      entry.index,
      this.#sim.machines.filter((other) => this.#isAway(other, run)),
    )
  }

  #isAway({ proc }: MemberMachine, from: MemberRun): boolean {
    const since = this.#sim.now - TOGETHER_MS
    if (proc?.state !== 'running' || Math.max(proc.runsSince, from.proc.runsSince) > since) return true
    return (
      !proc.endpoint.connections.value.has(from.proc.peerId) || this.#sim.lostReplicas.wereSeparated(proc.peerId, from.proc.peerId, since)
    )
  }

  /** Records a drop of each change that the member had, and that is now neither in its log nor in its state. */
  #compare(run: MemberRun): void {
    const volume = this.#byRun.get(run)
    if (volume === undefined || run.proc.state === 'crashed') return
    const left = new Set(run.asked.log.entries.flatMap((entry) => this.#idsIn(entry)))
    for (const { change } of changesIn(this.#states.get(run))) {
      left.add(change.id)
      volume.changes.set(change.id, true)
    }
    for (const [id, isKnown] of volume.changes) {
      if (left.has(id)) continue
      volume.changes.delete(id)
      const outgrew = (other: Volume): boolean =>
        other !== volume && other.growth?.get(volume.last + 1)?.includes(volume.machine) === true && !other.changes.has(id)
      const drop = { run, at: this.#sim.now, isKnown, isOutgrown: this.#byDisk.values().some(outgrew) }
      this.drops.set(id, [...(this.drops.get(id) ?? []), drop])
    }
  }

  #onRestored(machine: MemberMachine): void {
    const volume = this.#volumeOf(machine)
    for (const id of volume.changes.keys()) {
      this.undone.add(id)
      this.drops.delete(id)
    }
    volume.changes = new Map()
    volume.growth = new Map()
  }

  #idsIn(entry: SeenEntry): readonly number[] {
    const { data } = entry
    const ids = this.#ids.get(entry) ?? (data.kind === 'commands' ? data.payloads.map((bytes) => COMMANDS.decode(bytes).id) : [])
    this.#ids.set(entry, ids)
    return ids
  }
}
