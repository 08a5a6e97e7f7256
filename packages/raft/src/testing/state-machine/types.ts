import type { Prng } from '@mosaik/core'
import type { Machine } from '../../types.ts'
import type { SimMachine } from '../sim-group/types.ts'
import type { History } from './history.ts'

/** The command type of a machine. */
export type CommandOf<M> = M extends Machine<infer Command, infer _Query, infer _Result, infer _Reply> ? Command : never
/** The query type of a machine. */
export type QueryOf<M> = M extends Machine<infer _Command, infer Query, infer _Result, infer _Reply> ? Query : never

/**
 * Creates the machines under test, and their random commands and queries. Each sequence of commands gets a new builder,
 * so a builder may remember what it has generated.
 */
export interface StateMachineBuilder<M extends SimMachine> {
  /** Returns a new machine in its initial state. */
  create(): M
  /**
   * Returns a random command. Include commands that the machine refuses, and use few keys and values so that commands
   * conflict.
   */
  command(prng: Prng): CommandOf<M>
  /** Returns a random query. Without this method the rules for queries are skipped. */
  query?(prng: Prng): QueryOf<M>
  /**
   * Whether the machine reads its `ApplyContext`. If so, the suite allows commands to behave differently in different
   * batches.
   */
  readonly usesContext?: boolean
}

export interface StateMachineSuiteOptions {
  /** Number of random command sequences that are run for each rule. Default 10. */
  readonly histories?: number
  /** Number of commands in each sequence. Default 100. */
  readonly commands?: number
  /**
   * Seed of the first sequence; each further one uses the next number. Default 1. To reproduce a failure, pass its seed
   * with `histories: 1`.
   */
  readonly seed?: number
}

export interface StateMachineCase {
  /** The rule, as a sentence. */
  readonly name: string
  readonly needs?: 'queries' | 'items' | 'no context'
  /** Checks the rule. Throws an error that names the rule, the command and the seed if it is broken. */
  readonly run: (history: History) => void
}
