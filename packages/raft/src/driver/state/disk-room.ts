import type { DiskStateMachine } from '../../disk-machine.ts'
import { exceedsRoom } from '../../logic/command-room.ts'
import { DISK, type DiskUse, nextSnapshotBytes, type RoomStep } from '../../logic/disk-use.ts'
import { storageError } from '../../storage/errors.ts'
import type { DriverContext } from '../context.ts'
import type { StoreVolume, VolumeUser } from '../node/volume.ts'

/** Shortest time between two compactions of a collection's log while its disk has room, ms. */
const COMPACT_MS = 5 * 60_000
/** Shortest time between two questions to a machine about its growth, ms. */
const PAGES_MS = 20

type MachineFiles = Pick<DiskStateMachine<unknown, unknown, unknown>, 'pageUse'> & { readonly diskBytes: number }

/** Keeps room for a member's next snapshot: it reports the need to the {@link StoreVolume}, and frees what the log can spare. */
export class DiskRoom implements VolumeUser {
  lacksRoom = false
  readonly #context: DriverContext
  readonly #keeper: MachineFiles
  /** Undefined for a store in memory, and until the store has been measured. */
  #volume: StoreVolume | undefined
  #joining: Promise<void> | undefined
  /** The state's size in memory at the stored snapshot, in bytes. */
  #stateBytes = 0
  /** `LogStore.bytes` at the last write, plus what the next checkpoint needed then. */
  #logBytes = 0
  #grown = { at: -Infinity, bytes: 0 }
  #save: { readonly bytes: number; written: number } | undefined
  #compactedAt: number
  #hasManyChanges = false

  constructor(context: DriverContext, keeper: MachineFiles) {
    this.#keeper = keeper
    this.#context = context
    this.#compactedAt = context.env.clock.monotonic()
  }

  get use(): DiskUse {
    return this.#volume?.use ?? 0
  }

  get reserve(): number | undefined {
    return this.#volume?.reserve
  }

  /** Whether the machine reuses the free pages of its file, and the leader limits its commands. */
  get hasPages(): boolean {
    return this.#context.env.machine.levelHooks !== undefined
  }

  get step(): RoomStep | undefined {
    return this.hasPages ? this.#volume?.roomStep : undefined
  }

  get needsCheckpoints(): boolean {
    return this.#hasManyChanges || (this.use >= DISK.short && this.#volume?.hasSparePages !== true)
  }

  get reusable(): number {
    return this.#keeper.pageUse?.reusable ?? 0
  }

  get isFullOfStores(): boolean {
    return this.#volume?.isFullOfStores === true
  }

  get held(): number {
    const { store } = this.#context.env
    return store.bytes + (store.snapshot?.bytes ?? 0) + this.#keeper.diskBytes
  }

  get needed(): number {
    const { env, state } = this.#context
    const { pageUse } = this.#keeper
    // A checkpoint writes new pages twice: to the machine's own log, and to the file.
    if (pageUse !== undefined) return 2 * pageUse.grown
    const stored = env.store.snapshot?.bytes ?? 0
    const { bytes } = env.machine
    // A state of unknown size is assumed to have grown by the log since the last snapshot.
    const next =
      bytes === undefined
        ? stored + (state?.log.bytesBetween(state.snapshot?.index ?? 0, state.commit) ?? 0)
        : nextSnapshotBytes(stored, this.#stateBytes, bytes)
    return Math.max(this.unwritten, next - this.written)
  }

  get written(): number {
    return this.#save?.written ?? 0
  }

  get unwritten(): number {
    return this.#save === undefined ? 0 : this.#save.bytes - this.#save.written
  }

  describe(): string | undefined {
    return this.#volume?.describe()
  }

  onUseChanged(): void {
    this.#context.incarnation?.reportMemory()
  }

  /** Called after each write to the log. */
  onWritten(): void {
    const { store, clock } = this.#context.env
    const now = clock.monotonic()
    if (now - this.#grown.at >= PAGES_MS) this.#grown = { at: now, bytes: this.#keeper.pageUse?.grown ?? 0 }
    const changed = this.#context.env.machine.levelHooks?.changedBytes?.() ?? 0
    const bytes = store.bytes + 2 * Math.max(this.#grown.bytes, changed)
    this.#volume?.watch(store, Math.max(0, bytes - this.#logBytes))
    this.#logBytes = bytes
    this.#noteChanges(changed)
  }

  /** Called after commands have been applied, before their callers can send the next ones. */
  onApplied(): void {
    if (this.hasPages) this.onWritten()
  }

  /** A measurement comes late, and misses the pages that a machine still holds in memory. */
  #noteChanges(changed: number): void {
    const { state, incarnation } = this.#context
    const hasMany = changed > 0 && state?.leading !== undefined && exceedsRoom(state, changed)
    if (hasMany === this.#hasManyChanges) return
    this.#hasManyChanges = hasMany
    if (hasMany) incarnation?.runner.submit({ type: 'snapshot-due' })
    this.onUseChanged()
  }

  tick(now: number): void {
    const { env, incarnation } = this.#context
    if (incarnation === undefined || !env.store.durable) return
    if (this.#volume === undefined) return void this.#join()
    this.#volume.watch(env.store, 0)
    if (this.use >= DISK.short) incarnation.writer.pruneAll()
    // A compaction needs a little room itself.
    if (this.use === DISK.exhausted || env.machine.bytes === undefined || incarnation.writer.keepsOldEntries) return
    if (now - this.#compactedAt >= COMPACT_MS) void this.#compact()
  }

  /** Returns the free bytes, or undefined if they are unknown. */
  async measure(): Promise<number | undefined> {
    if (this.#volume === undefined) await this.#join()
    return this.#volume?.measure(this.#context.env.store)
  }

  /**
   * Passes `chunks` to `save`, and counts them as they are written. Rejects at once if their `bytes` do not fit, since the
   * attempt would take the room of all other files.
   */
  async whileSaving(
    bytes: number,
    chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
    save: (chunks: AsyncIterable<Uint8Array>) => Promise<unknown>,
  ): Promise<void> {
    checkFit(bytes, await this.measure())
    const progress = (this.#save = { bytes, written: 0 })
    async function* counted(): AsyncGenerator<Uint8Array, void, undefined> {
      for await (const chunk of chunks) {
        progress.written += chunk.length
        yield chunk
      }
    }
    await save(counted()).finally(() => (this.#save = undefined))
  }

  /** Called when the store holds the snapshot of a state that took `stateBytes` of memory. */
  onStored(stateBytes = 0): void {
    this.#stateBytes = stateBytes
    this.lacksRoom = false
  }

  /** Frees the log behind a snapshot that has just been saved, if the disk is short. */
  async afterSave(): Promise<void> {
    if (this.use < DISK.short) return
    await this.#compact()
    await this.measure()
  }

  /** Called when the member starts over or ends. */
  reset(): void {
    this.lacksRoom = false
    if (this.#context.ended !== undefined) this.#volume?.users.delete(this)
  }

  async #compact(): Promise<void> {
    const compacted = this.#context.incarnation?.writer.compact()
    if (compacted !== undefined) this.#compactedAt = this.#context.env.clock.monotonic()
    await compacted
  }

  #join(): Promise<void> {
    const { volumes, store } = this.#context.env
    return (this.#joining ??= volumes.of(store).then((volume) => {
      if (this.#context.ended !== undefined) return
      this.#volume = volume
      volume.users.add(this)
      if (volume.use > 0 || this.step !== undefined) this.onUseChanged()
      volume.watch(store, 0)
    }))
  }
}

/** Throws `ERR_STORAGE` unless a snapshot of `bytes` fits into the `free` bytes of a disk. */
export function checkFit(bytes: number, free: number = Infinity, advice: string = ''): void {
  if (bytes <= free) return
  const cause = Object.assign(new Error('ENOSPC: no space left on device'), { code: 'ENOSPC' })
  throw storageError(`a snapshot of ${bytes} bytes does not fit on the disk, which has ${Math.max(0, free)} bytes free${advice}`, cause)
}
