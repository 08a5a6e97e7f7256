import { hash } from 'node:crypto'
import { inspect, isDeepStrictEqual } from 'node:util'
import { type Codec, datumCodec, type Prng, seededPrng, uniqueId } from '@mosaik/core'
import { isKeyed } from '../../driver/machine/guarded-machine.ts'
import type { ApplyContext, Machine, SnapshotItem, SnapshotReceiver, StateMachine } from '../../types.ts'
import { haveSameBytes, viewOf } from '../machine-state.ts'
import type { AnySimMachine, SimMachine } from '../sim-group/types.ts'
import { sealed } from './sealed.ts'

/** The `context.now` of a history's first command. */
const FIRST_TIME = 1_800_000_000_000

/** The command type of a state machine. */
export type CommandOf<M> = M extends Machine<infer Command, infer _Query, infer _Result, infer _Reply> ? Command : never
/** The query type of a state machine. */
export type QueryOf<M> = M extends Machine<infer _Command, infer Query, infer _Result, infer _Reply> ? Query : never

/**
 * Creates the state machines under test, and their random commands and queries. Each sequence of commands gets a new builder,
 * so a builder may remember what it has generated.
 */
export interface StateMachineBuilder<M extends AnySimMachine> {
  /** Returns a new state machine in its initial state. */
  create(): M
  /**
   * Returns a new state machine of the previous release. The suite then checks that both releases can share a group until its
   * `upgrade()`. Those cases need commands that both know: see `previousCommand`.
   */
  previous?(): AnySimMachine
  /** Returns a random command that the previous release knows. Default: `command`. */
  previousCommand?(prng: Prng): CommandOf<M>
  /**
   * Returns a random command. Include commands that the state machine refuses, and use few keys and values so that commands
   * conflict.
   */
  command(prng: Prng): CommandOf<M>
  /** Returns a random query. Without this method, the test cases for queries are skipped. */
  query?(prng: Prng): QueryOf<M>
  /**
   * Whether the state machine reads its `ApplyContext`, such as a command's log index. If true, the suite allows the same
   * commands to produce different results when they are batched differently. That is needed because batching changes a
   * command's context.
   */
  readonly usesContext?: boolean
}

export interface StateMachineSuiteOptions {
  /** Number of random command sequences that are run for each test case. Default 10. */
  readonly histories?: number
  /** Number of commands in each sequence. Default 100. */
  readonly commands?: number
  /**
   * Seed of the first random command sequence. Each further sequence uses the next number. Default 1. To reproduce a
   * failure, pass the seed from its error message together with `histories: 1`.
   */
  readonly seed?: number
}

export interface StateMachineCase {
  /** The rule that this test case checks, as a sentence. */
  readonly name: string
  readonly needs?: 'queries' | 'items' | 'no context' | 'previous'
  /**
   * Checks the rule on one random command sequence. If the rule is broken, throws an error that names the rule, the
   * command and the seed.
   */
  readonly run: (history: History) => void
}

export const CODECS = 'commands, queries, results, replies and states come out of their codecs as they went in'
/** A machine's codecs, by the kind of value that they encode. */
export type Codecs = Readonly<Record<'command' | 'query' | 'result' | 'reply' | 'snapshot', Codec<unknown>>>

/** A random sequence of commands and queries, generated from a seed, that can be applied to any number of state machines. */
export class History {
  readonly rule: string
  readonly seed: number
  /** Random number generator for the choices that a test case makes itself, such as when to take a snapshot. */
  readonly prng: Prng
  /** The generated commands, before any encoding. */
  readonly commands: readonly unknown[]
  readonly queries: readonly unknown[]
  readonly codecs: Codecs
  readonly context: { readonly groupId: ReturnType<typeof uniqueId>; readonly networkId: ReturnType<typeof uniqueId> } = {
    groupId: uniqueId('a group'),
    networkId: uniqueId('a network'),
  }
  readonly #builder: StateMachineBuilder<SimMachine>

  constructor(rule: string, builder: StateMachineBuilder<SimMachine>, seed: number, length: number) {
    this.rule = rule
    this.seed = seed
    this.#builder = builder
    this.prng = seededPrng(`rule ${seed}`)
    const prng = seededPrng(`history ${seed}`)
    this.commands = Array.from({ length }, () => builder.command(prng))
    this.queries = builder.query === undefined ? [] : Array.from({ length }, () => builder.query?.(prng))
    const { codecs = {} } = this.create() as StateMachine<unknown, unknown, unknown, unknown>
    const { command, query, result, reply, snapshot } = codecs
    this.codecs = {
      command: datumCodec(command), query: datumCodec(query), result: datumCodec(result), reply: datumCodec(reply), snapshot: datumCodec(snapshot),
    } // prettier-ignore
  }

  create(): SimMachine {
    return this.#builder.create()
  }

  /**
   * Returns one sequence of commands for the previous release and for this one, each with its own machine and codecs.
   * Returns undefined if the builder has no previous release.
   *
   * @internal
   */
  releases(): readonly [previous: History, current: History] | undefined {
    const builder = this.#builder
    if (builder.previous === undefined) return undefined
    const commands = this.commands.map((command) => (builder.previousCommand === undefined ? command : builder.previousCommand(this.prng)))
    const historyOf = (create: () => SimMachine): History => {
      let next = 0
      return new History(this.rule, { create, command: () => commands[next++] }, this.seed, commands.length)
    }
    return [historyOf(builder.previous.bind(builder) as () => SimMachine), historyOf(() => builder.create())]
  }

  /** Returns a new state machine that has applied the first `commands` commands. */
  replica(commands = 0): TestedMachine {
    const replica = new TestedMachine(this)
    for (let i = 0; i < commands; i++) replica.apply(i)
    return replica
  }

  /** Returns a random integer from 0 to `end - 1`. */
  below(end: number): number {
    return Math.floor(this.prng.float() * end)
  }

  /** Returns ascending positions in the sequence: before the first command, after the last, and three random ones. */
  points(): readonly number[] {
    const { length } = this.commands
    return [0, ...Array.from({ length: 3 }, () => this.below(length)).toSorted((a, b) => a - b), length]
  }

  encode(kind: keyof Codecs, value: unknown, after: number): Uint8Array {
    try {
      return this.codecs[kind].encode(value).slice()
    } catch (error) {
      return this.fail(after, `a ${kind} cannot be encoded: ${String(error)}`, CODECS, error)
    }
  }

  decode(kind: keyof Codecs, bytes: Uint8Array, after: number): unknown {
    try {
      return this.codecs[kind].decode(bytes)
    } catch (error) {
      return this.fail(after, `a ${kind} cannot be decoded: ${String(error)}`, CODECS, error)
    }
  }

  /**
   * Encodes a value and decodes it again, using the state machine's codec for this `kind`. `after` is the number of commands
   * applied so far, for error messages.
   */
  through(kind: keyof Codecs, value: unknown, after: number): unknown {
    return this.decode(kind, this.encode(kind, value, after), after)
  }

  /**
   * Fails the test case if encoding and decoding changes the value. `after` is the number of commands applied so far,
   * for the error message.
   */
  survives(kind: keyof Codecs, value: unknown, after: number): void {
    const other = this.through(kind, value, after)
    const isAnswer = kind === 'reply' || kind === 'result'
    if (!isDeepStrictEqual(other, value) && !(isAnswer && isDeepStrictEqual(other, withPrototypes(value))))
      this.fail(after, `encoding and decoding changed a ${kind} from ${shown(value)} to ${shown(other)}`, CODECS)
  }

  /**
   * Fails the test case unless two replies or results encode to the same bytes. For the error message, `after` is the
   * number of commands applied so far, and `what` names the state machine that returned `found`.
   */
  same(after: number, kind: 'reply' | 'result', expected: unknown, found: unknown, what: string): void {
    if (haveSameBytes(this.encode(kind, expected, after), this.encode(kind, found, after))) return
    this.fail(after, `${what} has the ${kind} ${shown(found)} instead of ${shown(expected)}`)
  }

  /**
   * Throws the error that fails the test case. It names the broken rule, the seed, and the number of commands applied
   * so far (`after`).
   */
  fail(after: number, what: string, rule: string = this.rule, cause?: unknown): never {
    const where = after === 0 ? 'before the first command' : `at command ${after} of ${this.commands.length}`
    throw new Error(`broken rule: ${rule}: ${what} (${where}, seed ${this.seed})`, { cause })
  }
}

/** Copies a value, and turns objects without a prototype, such as a database's rows, into plain ones. */
function withPrototypes(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value
  const prototype: unknown = Object.getPrototypeOf(value)
  if (prototype === Array.prototype) return (value as unknown[]).map(withPrototypes)
  if (prototype !== null && prototype !== Object.prototype) return value
  return { ...value, ...Object.fromEntries(Object.entries(value).map(([key, each]) => [key, withPrototypes(each)])) }
}

export const PURE = 'the state machine uses no clocks, randomness or timers'
export const AT_ONCE = 'apply and query return synchronously, and never throw'

/** One machine under test. As in a real group, every value that reaches it has been encoded and decoded. */
export class TestedMachine {
  readonly machine: SimMachine
  readonly #history: History

  constructor(history: History, machine: SimMachine = history.create()) {
    this.#history = history
    this.machine = machine
  }

  /** Applies the `i`-th command, and returns the machine's reply without encoding it. */
  apply(i: number, context: Partial<ApplyContext> = {}, newestRules: number = this.machine.rulesVersion ?? 0): unknown {
    const { commands, context: ids } = this.#history
    const command = this.#history.through('command', commands[i], i + 1)
    // Each version of the rules gets an equal share of the commands.
    const rulesVersion = Math.floor((i * (newestRules + 1)) / commands.length)
    const time = this.machine.usesTime === true && { now: FIRST_TIME + 1_000 * i, seed: hash('sha256', `${i}`) }
    const all = { index: i + 1, offset: 0, term: 1, ...ids, ...time, ...(rulesVersion > 0 && { rulesVersion }), ...context }
    return this.#answer(i + 1, 'apply', () => this.machine.apply(command, all))
  }

  /** Runs the `i`-th query, and returns the machine's result without encoding it. */
  query(i: number, at: number = i + 1): unknown {
    const query = this.#history.through('query', this.#history.queries[i], at)
    return this.#answer(at, `the query ${shown(query)}`, () => this.machine.query(query))
  }

  /** Captures the current state, and returns a function that reads it later. */
  view(at: number): () => SnapshotItem[] {
    const read = this.do(at, 'taking the snapshot', () => viewOf(this.machine))
    return () => this.do(at, 'reading the snapshot', read)
  }

  state(at: number): SnapshotItem[] {
    return this.view(at)()
  }

  /**
   * Installs `items` as the machine's state. A keyed machine (one whose snapshot is a list of keys and values) does
   * this in two steps: it adds all items, and then commits them. `pause` is called between those steps.
   *
   * `at` is the number of commands applied so far, and is used in error messages.
   */
  install(items: readonly SnapshotItem[], at: number, pause: () => void = () => {}): void {
    const { machine } = this
    const doing = 'installing the snapshot'
    if (isKeyed(machine)) {
      const receiver = this.do(at, doing, () => machine.receiver())
      this.do(at, doing, () => feed(receiver, items))
      pause()
      this.do(at, doing, () => receiver.commit())
    } else {
      const [[, bytes]] = items as readonly [SnapshotItem]
      const state = this.#history.decode('snapshot', bytes, at)
      this.do(at, doing, () => machine.install(state))
    }
  }

  /**
   * Runs `work`, and fails the test case if it throws or uses a clock, randomness or timers. For the error message,
   * `doing` describes the work, and `at` is the number of commands applied so far.
   */
  do<T>(at: number, doing: string, work: () => T): T {
    const { touched, value, error } = sealed(work)
    if (touched !== undefined) this.#history.fail(at, `${doing} used ${touched}`, PURE)
    if (error !== undefined) {
      this.#history.fail(at, `${doing} threw ${error instanceof Error ? error.message : String(error)}`, AT_ONCE, error)
    }
    return value as T
  }

  #answer(at: number, doing: string, work: () => unknown): unknown {
    const answer = this.do(at, doing, work)
    if (typeof (answer as PromiseLike<unknown> | undefined)?.then !== 'function') return answer
    // Suppress an unhandled rejection. Returning a promise is itself the failure, and the next line reports it.
    void Promise.resolve(answer).catch(() => {})
    return this.#history.fail(at, `${doing} returned a promise`, AT_ONCE)
  }
}

/** Number of snapshot items that are passed to each `add` call of the machine's receiver. */
const TOGETHER = 7

function feed(receiver: SnapshotReceiver, items: readonly SnapshotItem[]): void {
  for (let i = 0; i < items.length; i += TOGETHER) receiver.add(items.slice(i, i + TOGETHER))
}

const MAX_SHOWN = 120

/** Formats a value on one line for an error message, truncating it if it is long. */
export function shown(value: unknown): string {
  const text = inspect(value, { breakLength: Infinity })
  return text.length > MAX_SHOWN ? `${text.slice(0, MAX_SHOWN)}…` : text
}
