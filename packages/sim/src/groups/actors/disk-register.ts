import type { ApplyContext, CheckpointView, DiskStateMachine, SnapshotItem, SnapshotReceiver } from '@mosaik/raft'
import type { RegisterChange, RegisterMachine, RegisterQueryResult, RegisterReply, RegistersState } from './register.ts'

interface DiskState {
  readonly state: RegistersState
  readonly rules: number
}

/** The model of a machine's file, which a checkpoint replaces in one step. */
export interface ModelFile {
  saved?: DiskState & { readonly note: Uint8Array }
}

/** A moment at which the disk may fail or lose power. An *install* is the first checkpoint of a received state. */
export type DiskStep = `${'before' | 'after'} ${'a checkpoint' | 'an install'}` | `in ${'apply' | 'recover' | 'a receiver' | 'a view'}`

export interface DiskSurroundings {
  /** Throws if a fault strikes. */
  reach(step: DiskStep): void
  /** Returns the view at once, or later. */
  opening(view: CheckpointView): CheckpointView | Promise<CheckpointView>
  /** Returns a number that no other call has returned. */
  unique(): number
  /** Reports that the library has broken the machine's contract. */
  misused(how: string): void
}

const INITIAL: DiskState = { state: { registers: [], index: 0, offset: 0, chain: 0 }, rules: 0 }
/** Number of characters in one item of a view. */
const ITEM_LENGTH = 24

/** Keeps a `RegisterMachine` in a model file, and checks how the library calls it. */
export class DiskRegisterMachine implements DiskStateMachine<RegisterChange, number, RegisterQueryResult, RegisterReply> {
  readonly name = 'registers'
  readonly rulesVersion = 2
  readonly usesTime: boolean
  /** The views that are opening or open. */
  readonly views: Set<number> = new Set()
  isOpen = false
  readonly #registers: RegisterMachine
  readonly #file: ModelFile
  readonly #around: DiskSurroundings
  #rules = 0
  #changes: number[] = []
  #receiver: SnapshotReceiver | undefined
  #hasReceived = false

  constructor(registers: RegisterMachine, file: ModelFile, around: DiskSurroundings) {
    this.usesTime = registers.usesTime
    this.#registers = registers
    this.#file = file
    this.#around = around
  }

  recover(): Uint8Array | undefined {
    if (this.isOpen) this.#around.misused('is recovered while it is open')
    this.#around.reach('in recover')
    this.isOpen = true
    this.#load(this.#file.saved ?? INITIAL, false)
    return this.#file.saved?.note
  }

  apply(change: RegisterChange, context: ApplyContext): RegisterReply {
    this.#reach('in apply')
    if ((context.rulesVersion ?? 0) !== this.#rules) this.#around.misused(`has rules ${this.#rules}, and not ${context.rulesVersion}`)
    this.#changes.push(change.id)
    return this.#registers.apply(change, context)
  }

  applyRules(version: number): void {
    if (version !== ++this.#rules) this.#around.misused(`gets rules ${version} instead of ${this.#rules}`)
  }

  query(key: number): RegisterQueryResult {
    if (!this.isOpen) this.#around.misused('is queried while it is closed')
    return this.#registers.query(key)
  }

  digest(): Uint8Array {
    return Buffer.from(this.#changes.join())
  }

  checkpoint(note: Uint8Array): void {
    const what = this.#hasReceived ? 'an install' : 'a checkpoint'
    this.#reach(`before ${what}`)
    this.#file.saved = { state: this.#registers.snapshot(), rules: this.#rules, note }
    this.#changes = []
    this.#hasReceived = false
    this.#reach(`after ${what}`)
  }

  /** Each item names its view, so that a receiver notices a mixture. */
  source(): CheckpointView | Promise<CheckpointView> {
    this.#reach('in a view')
    const id = this.#around.unique()
    const text = JSON.stringify({ ...this.#file.saved, note: undefined })
    const all = Array.from({ length: Math.ceil(text.length / ITEM_LENGTH) }, (_, i): SnapshotItem => {
      return [Uint8Array.of(i), Buffer.from(`${id} ${text.slice(i * ITEM_LENGTH, (i + 1) * ITEM_LENGTH)}`)]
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
      },
      commit: () => {
        use()
        if (new Set(parts.map(([view]) => view)).size > 1) this.#around.misused('receives the items of several views')
        this.#load(parts.length === 0 ? INITIAL : (JSON.parse(parts.map(([, text]) => text).join('')) as DiskState), parts.length > 0)
      },
    })
    use()
    return receiver
  }

  close(): void {
    this.isOpen = false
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
