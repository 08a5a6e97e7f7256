import type { ApplyContext, CheckpointView, DiskStateMachine, SnapshotItem, SnapshotReceiver } from '@mosaik/raft'
import type { RegisterChange, RegisterMachine, RegisterQueryResult, RegisterReply, RegistersState } from './register.ts'

interface DiskState {
  readonly state: RegistersState
  readonly rules: number
}

/** The model of a machine's file, which a checkpoint replaces in one step. */
export interface ModelFile {
  saved?: DiskState & { readonly note: Uint8Array }
  /** Set while the file is damaged. It says where that shows first. A check of the file always finds it. */
  damage?: 'at the start' | 'in commands' | 'in queries' | undefined
  wasDamaged?: boolean
  /** Whether a fault has struck before the last install. A member that was moving has then saved its own state between two marks. */
  isInstallCut?: boolean
  /** Whether the last checkpoint was written beside a transfer, with no command since. A member that sets its state aside does that. */
  mayBeAside?: boolean
}

/** A version of the program. */
export interface Release {
  readonly rulesVersion: number
  /** Whether its migration to `rulesVersion` fails. */
  readonly isBroken: boolean
}

export const FIRST_RELEASE: Release = { rulesVersion: 2, isBroken: false }

export interface DiskTraits {
  readonly release: Release
  /** Whether its migrations may fail, as those of SQLite do. */
  readonly hasVerdicts: boolean
  /** Whether it has `verifyFiles`. */
  readonly hasChecks: boolean
  /** Throws if the command at `index` ends the process. */
  onApplying(index: number): void
  /** Called when a migration beyond `FIRST_RELEASE` runs, with or without success. */
  onMigrating(): void
}

/** A moment at which the disk may fail or lose power. An *install* is the first checkpoint of a received state. */
export type DiskStep = `${'before' | 'after'} ${'a checkpoint' | 'an install'}` | `in ${'apply' | 'recover' | 'a receiver' | 'a view'}`

export interface DiskSurroundings {
  /** Throws if a fault strikes. */
  reach(step: DiskStep): void
  /** Returns the view at once, or later. */
  opening(view: CheckpointView): CheckpointView | Promise<CheckpointView>
  /** Returns the error of a damaged file. */
  damaged(): Error
  /** Resolves when a check of a file has taken its time. */
  checking(): Promise<void>
  /** Returns a number that no other call has returned. */
  unique(): number
  /** Reports that the library has broken the machine's contract. */
  misused(how: string): void
}

const INITIAL: DiskState = { state: { registers: [], index: 0, offset: 0, chain: 0 }, rules: 0 }
/** Number of characters in one item of a view. */
const ITEM_LENGTH = 24

type Contract = DiskStateMachine<RegisterChange, number, RegisterQueryResult, RegisterReply>

/** Keeps a `RegisterMachine` in a model file, and checks how the library calls it. */
export class DiskRegisterMachine implements Contract {
  readonly name = 'registers'
  readonly rulesVersion: number
  readonly usesTime: boolean
  readonly levelHooks?: NonNullable<Contract['levelHooks']>
  readonly verifyFiles?: NonNullable<Contract['verifyFiles']>
  queryFailure: Error | undefined
  /** The views that are opening or open. */
  readonly views: Set<number> = new Set()
  isOpen = false
  readonly #registers: RegisterMachine
  readonly #file: ModelFile
  readonly #around: DiskSurroundings
  readonly #traits: DiskTraits
  #rules = 0
  #changes: number[] = []
  #receiver: SnapshotReceiver | undefined
  #hasReceived = false
  /** Whether the state comes from the file, and shares its damage. */
  #isOfFile = false
  /** Whether the newest receiver has got an item of a damaged file. */
  #hasReceivedDamage = false

  constructor(registers: RegisterMachine, file: ModelFile, around: DiskSurroundings, traits: DiskTraits) {
    const { release, hasVerdicts, hasChecks } = traits
    this.#traits = traits
    this.rulesVersion = release.rulesVersion
    if (hasVerdicts) this.levelHooks = { begin: () => {}, onLevel: () => [], migrate: (from, to) => this.#migrate(from, to) }
    if (hasChecks) this.verifyFiles = (what) => this.#verify(what === 'received')
    this.usesTime = registers.usesTime
    this.#registers = registers
    this.#file = file
    this.#around = around
  }

  /** False from when the member starts over until its next checkpoint. The file then still holds its former state. */
  get isOfFile(): boolean {
    return this.#isOfFile
  }

  recover(_directory: string, isDamaged = false): Uint8Array | undefined {
    if (this.isOpen) this.#around.misused('is recovered while it is open')
    this.#around.reach('in recover')
    if (!isDamaged && this.#file.damage === 'at the start') throw this.#around.damaged()
    if (this.#file.mayBeAside === true) this.#file.isInstallCut = true
    const saved = isDamaged ? undefined : this.#file.saved
    this.isOpen = true
    this.#load(saved ?? INITIAL, false)
    this.#isOfFile = !isDamaged
    return saved?.note
  }

  apply(change: RegisterChange, context: ApplyContext): RegisterReply {
    this.#reach('in apply')
    if (this.#isOfFile && this.#file.damage === 'in commands') throw this.#around.damaged()
    this.#traits.onApplying(context.index)
    if ((context.rulesVersion ?? 0) !== this.#rules) this.#around.misused(`has rules ${this.#rules}, and not ${context.rulesVersion}`)
    this.#changes.push(change.id)
    this.#file.mayBeAside = false
    return this.#registers.apply(change, context)
  }

  applyRules(version: number): void {
    if (version !== ++this.#rules) this.#around.misused(`gets rules ${version} instead of ${this.#rules}`)
  }

  query(key: number): RegisterQueryResult {
    if (!this.isOpen) this.#around.misused('is queried while it is closed')
    this.queryFailure = this.#isOfFile && this.#file.damage === 'in queries' ? this.#around.damaged() : undefined
    if (this.queryFailure !== undefined) throw this.queryFailure
    return this.#registers.query(key)
  }

  digest(): Uint8Array {
    return Buffer.from(this.#changes.join())
  }

  checkpoint(note: Uint8Array): void {
    const what = this.#hasReceived ? 'an install' : 'a checkpoint'
    if (this.#hasReceived) this.#file.isInstallCut = true
    this.#reach(`before ${what}`)
    if (this.#hasReceived) this.#file.isInstallCut = false
    this.#file.saved = { state: this.#registers.snapshot(), rules: this.#rules, note }
    this.#file.mayBeAside = this.#receiver !== undefined
    if (!this.#isOfFile) this.#file.damage = undefined
    this.#isOfFile = true
    this.#changes = []
    this.#hasReceived = false
    this.#reach(`after ${what}`)
  }

  /** Each item names its view, so that a receiver notices a mixture. */
  source(): CheckpointView | Promise<CheckpointView> {
    this.#reach('in a view')
    const id = this.#around.unique()
    const text = JSON.stringify({ ...this.#file.saved, note: undefined })
    const mark = this.#file.damage === undefined ? '' : ' damaged'
    const all = Array.from({ length: Math.ceil(text.length / ITEM_LENGTH) }, (_, i): SnapshotItem => {
      return [Uint8Array.of(i), Buffer.from(`${id} ${text.slice(i * ITEM_LENGTH, (i + 1) * ITEM_LENGTH)}${mark}`)]
    })
    const read = (item: SnapshotItem): SnapshotItem => {
      if (!this.views.has(id)) this.#around.misused('has a view that is read after its close')
      this.#reach('in a view')
      return item
    }
    this.views.add(id)
    return this.#around.opening({ items: (from) => all.slice(from?.[0]).values().map(read), close: () => void this.views.delete(id) })
  }

  receiver(): SnapshotReceiver {
    const parts: string[][] = []
    const use = (): void => {
      if (this.#receiver !== receiver) this.#around.misused('has a discarded receiver that is still used')
      this.#reach('in a receiver')
    }
    const receiver: SnapshotReceiver = (this.#receiver = {
      add: (items) => {
        use()
        parts.push(...items.map(([, value]) => Buffer.from(value).toString().split(' ')))
        this.#hasReceivedDamage = parts.some(([, , mark]) => mark !== undefined)
      },
      commit: () => {
        use()
        if (new Set(parts.map(([view]) => view)).size > 1) this.#around.misused('receives the items of several views')
        if (this.#hasReceivedDamage) this.#around.misused('is given a state that has not passed its check')
        this.#isOfFile = false
        this.#load(parts.length === 0 ? INITIAL : (JSON.parse(parts.map(([, text]) => text).join('')) as DiskState), parts.length > 0)
      },
    })
    this.#hasReceivedDamage = false
    use()
    return receiver
  }

  close(): void {
    this.isOpen = false
  }

  #migrate(from: number, to: number): Error | undefined {
    const { release } = this.#traits
    this.#reach('in apply')
    if (from !== this.#rules || to > release.rulesVersion)
      this.#around.misused(`has rules ${this.#rules} of ${release.rulesVersion}, but is to migrate from ${from} to ${to}`)
    if (to > FIRST_RELEASE.rulesVersion) this.#traits.onMigrating()
    if (release.isBroken && to === release.rulesVersion) return new Error('the migration is broken')
    this.#rules = to
    this.#changes.push(-to)
    return undefined
  }

  async #verify(isReceived: boolean): Promise<void> {
    const isDamaged = isReceived ? this.#hasReceivedDamage : this.#file.damage !== undefined
    await this.#around.checking()
    if (isDamaged) throw this.#around.damaged()
  }

  #load({ state, rules }: DiskState, isReceived: boolean): void {
    this.#registers.install(state)
    this.#registers.snapshot() // tells the oracle that the store may now describe this state
    this.#rules = rules
    this.#changes = []
    this.#receiver = undefined
    this.#hasReceived = isReceived
  }

  #reach(step: DiskStep): void {
    if (!this.isOpen) this.#around.misused(`is closed, but is used ${step}`)
    this.#around.reach(step)
  }
}
