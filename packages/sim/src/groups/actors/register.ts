import type { ApplyContext, LineageId, StateMachine } from '@mosaik/raft'

/** The content of one key: a value that writes replace, and a counter that only increases. */
export interface Register {
  readonly value: number
  readonly count: number
}

export type RegisterChange =
  | { readonly id: number; readonly key: number; readonly what: 'write'; readonly value: number }
  | { readonly id: number; readonly key: number; readonly what: 'swap'; readonly from: number; readonly value: number }
  | { readonly id: number; readonly key: number; readonly what: 'add' }

/** The reply to a change: the register's content after it. */
export interface RegisterReply extends Register {
  /** False only for a swap that did not find the expected value. */
  readonly ok: boolean
}

/** The result of a query: the register, and the state of the member that served it. */
export interface RegisterQueryResult extends Register {
  /** Position of the last change that the member had applied. */
  readonly last: { readonly index: number; readonly offset: number }
  readonly chain: number
  /** The member's lineage at that time. */
  readonly lineage: LineageId | undefined
}

export interface RegistersState {
  readonly registers: readonly Register[]
  /** The log index of the last applied change. */
  readonly index: number
  readonly offset: number
  /** A running hash of all applied changes and their log positions. */
  readonly chain: number
}

/** Observes a `RegisterMachine` from outside. It is not part of the replicated state. */
export interface RegisterObserver {
  lineage(): LineageId | undefined
  applied(change: RegisterChange, reply: RegisterReply, context: ApplyContext, chain: number): void
  taken(state: RegistersState): void
  installed(state: RegistersState): void
}

export const EMPTY: Register = { value: 0, count: 0 }

export function changed(before: Register, change: RegisterChange): RegisterReply {
  if (change.what === 'add') return { value: before.value, count: before.count + 1, ok: true }
  const ok = change.what === 'write' || before.value === change.from
  return { value: ok ? change.value : before.value, count: before.count, ok }
}

/**
 * The state machine that the `groups` simulation replicates: an array of registers. Each member has its own instance.
 */
export class RegisterMachine implements StateMachine<RegisterChange, number, RegisterQueryResult, RegisterReply, RegistersState> {
  readonly name = 'registers'
  readonly usesTime: boolean
  readonly #observer: RegisterObserver
  #state: RegistersState = { registers: [], index: 0, offset: 0, chain: 0 }
  #registers: Register[] = []

  constructor(observer: RegisterObserver, usesTime = false) {
    this.usesTime = usesTime
    this.#observer = observer
  }

  get chain(): number {
    return this.#state.chain
  }

  apply(change: RegisterChange, context: ApplyContext): RegisterReply {
    const { value, count, ok } = changed(this.#registers[change.key] ?? EMPTY, change)
    while (this.#registers.length < change.key) this.#registers.push(EMPTY)
    this.#registers[change.key] = { value, count }
    const chain = mix(mix(mix(this.#state.chain, change.id), context.index), context.offset)
    this.#state = { ...this.#state, index: context.index, offset: context.offset, chain }
    const reply = { value, count, ok }
    this.#observer.applied(change, reply, context, chain)
    return reply
  }

  query(key: number): RegisterQueryResult {
    const { index, offset, chain } = this.#state
    return { ...(this.#registers[key] ?? EMPTY), last: { index, offset }, chain, lineage: this.#observer.lineage() }
  }

  snapshot(): RegistersState {
    const state = { ...this.#state, registers: [...this.#registers] }
    this.#observer.taken(state)
    return state
  }

  install(state: RegistersState): void {
    this.#state = { ...state, registers: [] }
    this.#registers = [...state.registers]
    this.#observer.installed(state)
  }
}

function mix(hash: number, word: number): number {
  const turned = Math.imul((((hash << 13) | (hash >>> 19)) ^ word) >>> 0, 0x9e3779b1)
  return (turned ^ (turned >>> 15)) >>> 0
}
