import type { GuardedConnection } from '../../driver/connection.ts'
import { tooMuchGrowth } from '../../driver/refusals.ts'
import type { CommandTerms } from '../../logic/traits.ts'
import { isIndivisible, needsRehearsal } from '../logic/runaways.ts'
import type { Statement } from '../wire/messages.ts'
import { freeBytesOfMajority, maxGrowth } from './rehearsal.ts'

/** Gives a transaction's trial the limit on growth that a rehearsal has. Triggers count only rows, and not what an index or a copy takes. */
export class TrialGrowth {
  readonly pagesBefore: number
  readonly #connection: GuardedConnection
  /** The transaction's `begin` and its beats keep this limit recent. */
  readonly #terms: CommandTerms
  #isChecked = false
  #canSplit = true

  /** Must be called before the trial's first write. */
  constructor(connection: GuardedConnection, terms: CommandTerms) {
    this.#connection = connection
    this.#terms = terms
    this.pagesBefore = connection.pageCount
  }

  /** Notes a write. From the first one that a batch would rehearse, `check` measures the file. */
  add(statement: Statement): void {
    this.#isChecked ||= needsRehearsal(statement)
    this.#canSplit &&= !this.#isChecked || !isIndivisible(statement)
  }

  /** Throws if the writes so far would not fit the volumes. */
  check(): void {
    if (!this.#isChecked) return
    const { pageCount } = this.#connection
    if (pageCount <= this.pagesBefore) return
    const { fileBytes, freeBytes } = this.#connection.room
    const growth = (fileBytes / pageCount) * (pageCount - this.pagesBefore)
    if (growth > maxGrowth(freeBytesOfMajority(this.#terms, freeBytes))) throw tooMuchGrowth(growth, this.#canSplit)
  }
}
