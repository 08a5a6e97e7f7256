import { type Codec, type Datum, datumCodec } from '@mosaik/core'
import { simDisk } from '@mosaik/core/testing'
import type { CheckpointView } from '../../disk-machine.ts'
import { synchronous } from '../../driver/machine/synchronous.ts'
import { LEVEL_OF_RELEASE, MAX_LEVEL } from '../../logic/level.ts'
import type { ApplyContext, SnapshotItem } from '../../types.ts'
import type { SimDiskMachine, SimMachine } from '../sim-group/types.ts'
import { History, type StateMachineBuilder, TestedMachine } from './harness.ts'

/** Stands for every error that a machine returns, because members do not compare their texts. */
const AN_ERROR = 'an error'
/** Number of commands after which the rows of a machine with a row sum are compared. That takes a checkpoint, which is slow. */
const COMMANDS_PER_SUM = 10

/** Opens the machines of one command sequence, each in a temporary directory. */
export class DiskRig {
  readonly history: History
  readonly #builder: StateMachineBuilder<SimDiskMachine>
  readonly #length: number
  readonly #disk = simDisk({ seed: 1 })
  readonly #opened: OpenMachine[] = []
  #directories = 0

  constructor(rule: string, builder: StateMachineBuilder<SimDiskMachine>, seed: number, length: number) {
    const { previous } = builder
    const adapted = {
      create: () => this.#open(builder.create()).plain,
      previous: previous && (() => this.#open(previous.call(builder) as SimDiskMachine).plain),
      previousCommand: builder.previousCommand?.bind(builder),
      command: builder.command.bind(builder),
      query: builder.query?.bind(builder),
    }
    this.#builder = builder
    this.#length = length
    this.history = new History(rule, adapted as StateMachineBuilder<SimMachine>, seed, length)
  }

  directory(): string {
    return this.#disk.mount().realDirectory?.(`/${this.#directories++}`, () => {}) as string
  }

  /** Returns a new state machine that has applied the first `commands` commands, and has no checkpoint. */
  fresh(commands = 0): OpenMachine {
    return this.advance(this.#open(this.#builder.create()), commands)
  }

  /** Like `fresh`, with a checkpoint after the commands. */
  saved(commands: number): OpenMachine {
    return this.fresh(commands).checkpoint()
  }

  advance(open: OpenMachine, to: number = this.history.commands.length): OpenMachine {
    while (open.position.commands < to) this.#tested(open).apply(open.position.commands)
    return open
  }

  /** Closes a machine, and recovers it: as the same object, as after a disk error, or as a new one. Checks its note. */
  async restart(before: OpenMachine): Promise<OpenMachine> {
    await before.close()
    const open = this.#open(this.history.seed % 2 === 0 ? before.machine : this.#builder.create(), before)
    if (String(open.found && Buffer.from(open.found)) !== String(before.note))
      this.history.fail(open.position.commands, 'recover() must return the note of the last checkpoint, or undefined without one')
    return open
  }

  /** Fails unless `found`, which `what` describes, behaves like `expected`, now and through the remaining commands. */
  compare(expected: OpenMachine, found: OpenMachine, what: string): void {
    const { history } = this
    const [one, other] = [this.#tested(expected), this.#tested(found)]
    const look = (at: number): void => {
      for (const i of history.queries.keys()) history.same(at, 'result', one.query(i, at), other.query(i, at), what)
      if (expected.digest !== found.digest) history.fail(at, `${what} has another digest`)
    }
    look(expected.position.commands)
    for (let i = expected.position.commands; i < history.commands.length; i++)
      history.same(i + 1, 'reply', one.apply(i), other.apply(i), what)
    look(history.commands.length)
  }

  /** Like `compare`, and then saves both, because only a checkpoint updates a row sum. */
  compareAndSave(expected: OpenMachine, found: OpenMachine, what: string): void {
    this.compare(expected, found, what)
    if (expected.summedDigest() !== found.summedDigest()) this.history.fail(expected.position.commands, `${what} has another digest`)
  }

  /** Returns the encoded results of all queries. */
  results(open: OpenMachine): string {
    const { history } = this
    const at = open.position.commands
    return history.queries.map((_, i) => history.encode('result', this.#tested(open).query(i, at), at).join()).join(' ')
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#opened.map((open) => open.close())).finally(() => this.#disk.close())
  }

  #tested({ plain }: OpenMachine): TestedMachine {
    return new TestedMachine(this.history, plain)
  }

  #open(machine: SimDiskMachine, before?: OpenMachine): OpenMachine {
    const open = new OpenMachine(machine, before?.directory ?? this.directory(), before?.saved, this.#length)
    this.#opened.push(open)
    return open
  }
}

/** The number of commands in a state, and the version of its rules. */
interface StatePosition {
  readonly commands: number
  readonly rulesVersion: number
}

const INITIAL: StatePosition = { commands: 0, rulesVersion: 0 }

/** A machine on disk between `recover` and `close`. */
export class OpenMachine {
  readonly machine: SimDiskMachine
  readonly directory: string
  /** The result of `recover`. */
  readonly found: Uint8Array | undefined
  /** The machine in the form that the cases for commands and queries expect. Its digest stands for its snapshot. */
  readonly plain: SimMachine
  position: StatePosition
  /** The position of the last checkpoint. */
  saved: StatePosition | undefined
  readonly #views: CheckpointView[] = []
  #isClosed = false

  /** `length` is the number of commands in the sequence. */
  constructor(machine: SimDiskMachine, directory: string, saved: StatePosition | undefined, length: number) {
    const { name, version, rulesVersion, codecs } = machine
    this.machine = machine
    this.directory = directory
    this.saved = saved
    this.position = saved ?? INITIAL
    this.found = synchronous('recover', machine.recover(directory))
    this.#useLevel(this.found === undefined)
    const isSumDue = (commands: number): boolean => commands % COMMANDS_PER_SUM === 0 || commands === length
    this.plain = {
      ...{ name, version, rulesVersion },
      codecs: { ...codecs, reply: orError(codecs?.reply), result: orError(codecs?.result) },
      apply: (command, context) => this.#apply(command, context),
      query: (query) => this.#query(query),
      snapshot: () => (isSumDue(this.position.commands) ? this.summedDigest() : this.digest),
      install: () => {},
    } as SimMachine
  }

  get digest(): string {
    return Buffer.from(this.machine.digest?.() ?? []).toString('hex')
  }

  /** Returns a digest that covers the rows as they are now. A machine with a row sum writes a checkpoint for that. */
  summedDigest(): string {
    const { digest } = this
    const rowSum = this.machine.levelHooks?.rowSum
    if (rowSum === undefined) return digest
    this.checkpoint()
    return `${digest} ${rowSum()}`
  }

  /** Begins the row sum anew, as a group does that is new or restored. */
  rise(): this {
    this.#useLevel(true)
    return this
  }

  #useLevel(isRise: boolean): void {
    this.machine.levelHooks?.onLevel?.({ level: MAX_LEVEL }, isRise ? LEVEL_OF_RELEASE['0.13'] : undefined)
  }

  get note(): Buffer | undefined {
    return this.saved && Buffer.from(`\0${this.directory} after ${this.saved.commands} commands`.repeat(100))
  }

  checkpoint(): this {
    this.saved = this.position
    synchronous('checkpoint', this.machine.checkpoint(this.note as Buffer))
    return this
  }

  /** Opens a view, which stays open until `close`. Returns a function that reads it. */
  async view(): Promise<(from?: Uint8Array) => SnapshotItem[]> {
    const view = await this.machine.source()
    this.#views.push(view)
    return (from) => Array.from(view.items(from), ([key, value]) => [new Uint8Array(key), new Uint8Array(value)])
  }

  /** Adds the items of a state at `position` to a receiver. Returns a function that commits them. */
  receive(items: readonly SnapshotItem[], position: StatePosition = INITIAL): () => this {
    const receiver = this.machine.receiver()
    for (let i = 0; i < items.length; i += 2) receiver.add(items.slice(i, i + 2))
    return () => {
      this.commit(receiver, position).#useLevel(items.length === 0)
      return this
    }
  }

  commit(receiver: { commit(): void }, position: StatePosition): this {
    synchronous('commit', receiver.commit())
    this.position = position
    return this
  }

  async close(): Promise<void> {
    if (this.#isClosed) return
    this.#isClosed = true
    for (const view of this.#views) view.close()
    await this.machine.close?.()
  }

  #apply(command: unknown, context: ApplyContext): unknown {
    const { rulesVersion = 0 } = context
    for (let next = this.position.rulesVersion + 1; next <= rulesVersion; next++) this.machine.applyRules?.(next, context)
    this.position = { commands: this.position.commands + 1, rulesVersion }
    const reply = this.machine.apply(command, context)
    return reply instanceof Error ? AN_ERROR : reply
  }

  #query(query: unknown): unknown {
    try {
      return this.machine.query(query)
    } catch (error) {
      // A query may need a table that only a later version of the rules has.
      if (this.position.rulesVersion < (this.machine.rulesVersion ?? 0)) return AN_ERROR
      throw error
    }
  }
}

function orError(datum: Datum<unknown> | undefined): Codec<unknown> {
  const codec = datumCodec(datum)
  return {
    encode: (value) => (value === AN_ERROR ? new Uint8Array() : Buffer.concat([Uint8Array.of(1), codec.encode(value)])),
    decode: (bytes) => (bytes.length === 0 ? AN_ERROR : codec.decode(new Uint8Array(bytes.subarray(1)))),
  }
}
