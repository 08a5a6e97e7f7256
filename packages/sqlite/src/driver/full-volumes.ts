import type { Traits } from '../logic/traits.ts'
import type { CompiledStatement } from './compiler.ts'
import { noGrowth, untilUpgrade } from './refusals.ts'

/** Bytes of rows that a command may add for each table or index that it drops, so that a migration can note that in its journal. */
const DROP_BYTES = 4_096

/** Keeps one command from adding data while the volumes are full. */
export class FullVolumes {
  readonly #traits: Traits
  /** `ChangeDigest.growth` before the command. */
  readonly #growth: number
  #drops = 0

  constructor(traits: Traits, growth: number) {
    this.#traits = traits
    this.#growth = growth
  }

  /** Returns the refusal of a statement that is about to run, if it would take room that the digest does not count. */
  admit({ grows, createsNothing, drops }: CompiledStatement): Error | undefined {
    if (drops === true) this.#drops++
    if (grows !== true) return undefined
    return createsNothing === true ? this.#refusalBelowLevel() : noGrowth()
  }

  /** Throws if the command's rows have grown. */
  checkEnd(growth: number): void {
    if (growth <= this.#growth) return
    const refusal = growth > this.#growth + this.#drops * DROP_BYTES ? noGrowth() : this.#refusalBelowLevel()
    if (refusal !== undefined) throw refusal
  }

  #refusalBelowLevel(): Error | undefined {
    return this.#traits.judgesGrowthBySchema ? undefined : untilUpgrade('0.11', noGrowth())
  }
}
