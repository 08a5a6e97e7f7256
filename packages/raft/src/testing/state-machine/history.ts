import { isDeepStrictEqual } from 'node:util'
import { datumCodec, seededPrng, uniqueId } from '@mosaik/core'
import type { Codec, Prng } from '@mosaik/core'
import type { StateMachine } from '../../types.ts'
import { isSame } from '../machine-state.ts'
import type { SimMachine } from '../sim-group/types.ts'
import { Replica } from './replica.ts'
import { shown } from './shown.ts'
import type { StateMachineBuilder } from './types.ts'

export const CODECS = 'commands, queries, results, replies and states come out of their codecs as they went in'
/** A machine's codecs, by the kind of value that they encode. */
export type Codecs = Readonly<Record<'command' | 'query' | 'result' | 'reply' | 'snapshot', Codec<unknown>>>

/** A random sequence of commands and queries, generated from a seed, that can be applied to any number of machines. */
export class History {
  readonly rule: string
  readonly seed: number
  /** Randomness for a rule's own choices. */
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

  /** Returns a new machine that has applied the first `commands` commands. */
  replica(commands = 0): Replica {
    const replica = new Replica(this)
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

  /** Returns a value after encoding and decoding it with its codec. */
  through(kind: keyof Codecs, value: unknown, after: number): unknown {
    return this.decode(kind, this.encode(kind, value, after), after)
  }

  /** Fails unless encoding and decoding leaves a value unchanged. */
  survives(kind: keyof Codecs, value: unknown, after: number): void {
    const other = this.through(kind, value, after)
    if (!isDeepStrictEqual(other, value)) this.fail(after, `a ${kind} went in as ${shown(value)} and came out as ${shown(other)}`, CODECS)
  }

  /** Fails unless two replies or results encode to the same bytes. */
  same(after: number, kind: 'reply' | 'result', expected: unknown, found: unknown, what: string): void {
    if (isSame(this.encode(kind, expected, after), this.encode(kind, found, after))) return
    this.fail(after, `${what} has the ${kind} ${shown(found)} instead of ${shown(expected)}`)
  }

  /** Throws an error that reports a rule as broken after `after` commands. */
  fail(after: number, what: string, rule: string = this.rule, cause?: unknown): never {
    const where = after === 0 ? 'before the first command' : `at command ${after} of ${this.commands.length}`
    throw new Error(`broken rule: ${rule}: ${what} (${where}, seed ${this.seed})`, { cause })
  }
}
