import { cbor } from '@mosaik/core'
import type { Cursor, Index, Term } from '@mosaik/raft'
import type { GroupsSim, RegisterProbe } from './groups-sim.ts'
import { changesIn, Histories, type History } from './histories.ts'
import { diskOf } from './lifecycle.ts'
import type { MemberMachine, MemberRun } from './members-sim.ts'
import type { Numbered, SeenEntry } from './oracle.ts'

/** Time within which a running member must have stored its commit index, besides the delay of its disk, in ms. */
const STORED_MS = 1_300
const START: Cursor = { index: 0, term: 0 }
const COMMANDS = cbor<Numbered>()

/** A member's step that has removed a change from its volume. */
export interface Drop {
  readonly run: MemberRun
  readonly at: number
  /** Whether the member knew the change to be committed. After a restart, that is what it had stored, or had had the time to store. */
  readonly isKnown: boolean
  /**
   * Whether nothing could tell the member's log from another without the change: the term of its last committed entry was repeated, and
   * the other member has started from a later snapshot, or has installed one, so that it lacks the hash of that entry.
   */
  readonly isIndistinct: boolean
}

interface Volume {
  readonly machine: MemberMachine
  /** The ids of the changes in its log and its state, each with whether the member knows it to be committed. */
  changes: Map<number, boolean>
  /** The changes whose commit its member has had the time to store. */
  due: Set<number>
  /** The last entry that its member knows to be committed. */
  committed: Cursor
  /** The index of the snapshot from which its member's log has last started. */
  start: Index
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
  readonly #leaders = new Map<Term, Set<MemberRun>>()
  readonly #ids = new WeakMap<SeenEntry, readonly number[]>()

  constructor(sim: GroupsSim) {
    this.#sim = sim
  }

  probe(): RegisterProbe {
    return {
      onOpened: (run) => this.#onOpened(run),
      onAppend: (run, entry) => this.#onAppend(run, entry),
      onCommit: (run, entry) => this.#onCommit(run, entry),
      onEvent: (run, event) => {
        if (event.type !== 'leader' || event.leader !== run.proc.peerId) return
        const leaders = this.#leaders.getOrInsertComputed(event.term, () => new Set()).add(run)
        if (leaders.size === 2) this.#sim.tally('repeated terms')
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
      onReplaced: (run) => {
        this.#compare(run)
        this.#noteStart(run)
      },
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
    return this.#byDisk.getOrInsertComputed(diskOf(machine, 0), () => ({
      machine,
      changes: new Map(),
      due: new Set(),
      committed: START,
      start: 0,
    }))
  }

  #onOpened(run: MemberRun): void {
    const volume = this.#volumeOf(run.proc.machine)
    const { log, state } = run.asked
    this.#byRun.set(run, volume)
    this.#noteStart(run)
    volume.changes = new Map()
    for (const entry of log.entries)
      for (const id of this.#idsIn(entry)) volume.changes.set(id, entry.index <= (state?.commit ?? 0) || volume.due.has(id))
    for (const { change } of changesIn(this.#states.get(run))) volume.changes.set(change.id, true)
  }

  #onAppend(run: MemberRun, entry: SeenEntry): void {
    const volume = this.#byRun.get(run) as Volume
    for (const id of this.#idsIn(entry)) if (!volume.changes.has(id)) volume.changes.set(id, false)
  }

  #noteStart(run: MemberRun): void {
    const { index, term } = run.asked.snapshot ?? START
    Object.assign(this.#byRun.get(run) as Volume, { start: index, committed: { index, term } })
  }

  #onCommit(run: MemberRun, entry: SeenEntry): void {
    const volume = this.#byRun.get(run) as Volume
    const { due } = volume
    const ids = this.#idsIn(entry)
    if (entry.index > volume.committed.index) volume.committed = entry
    for (const id of ids) volume.changes.set(id, true)
    const { proc } = run
    const { pausedMs } = proc
    if (ids.length === 0) return
    this.#sim.world.clock.after(STORED_MS + 4 * this.#sim.plan.diskMs, () => {
      if (proc.state === 'running' && proc.pausedMs === pausedMs && !run.isReopening && !run.mayFail) for (const id of ids) due.add(id)
    })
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
      volume.due.delete(id)
      const { index, term } = volume.committed
      const lacksHash = (other: Volume): boolean => other !== volume && other.start > index && !other.changes.has(id)
      const isIndistinct = (this.#leaders.get(term)?.size ?? 0) > 1 && this.#byDisk.values().some(lacksHash)
      const drop = { run, at: this.#sim.now, isKnown, isIndistinct }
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
    volume.due = new Set()
  }

  #idsIn(entry: SeenEntry): readonly number[] {
    const { data } = entry
    return this.#ids.getOrInsertComputed(entry, () =>
      data.kind === 'commands' ? data.payloads.map((bytes) => COMMANDS.decode(bytes).id) : [],
    )
  }
}
