import { createFifo } from '@mosaik/core/internal'
import { type Fork, type ReplicaStatus, sizeOfCall } from '../link/wire.ts'
import type { Index, LineageId, Term } from '../logic/types.ts'

/** Size of the calls that a client remembers, as `sizeOfCall` counts it. */
const MAX_BYTES = 1024 * 1024

interface CommittedEntry {
  readonly lineage: LineageId | null
  readonly index: Index
  /** A term by which the entry was committed. */
  readonly term: Term
}

interface AcknowledgedCall extends CommittedEntry {
  readonly payloads: readonly Uint8Array[]
}

/** Remembers a client's latest acknowledged calls, to find those that another lineage lacks. */
export class AcknowledgedCalls {
  #calls = createFifo<AcknowledgedCall>()
  #bytes = 0
  /** The latest call that was forgotten. A lineage that has it also has the earlier ones. */
  #forgotten: AcknowledgedCall | undefined

  add(status: ReplicaStatus, index: Index, term: Term, payloads: readonly Uint8Array[]): void {
    const lineage = status.forks?.find(([, , , shared]) => index <= shared)?.[0] ?? status.lineage
    this.#calls.push({ lineage, index, term, payloads })
    this.#bytes += sizeOfCall(payloads)
    while (this.#bytes > MAX_BYTES) {
      const oldest = this.#calls.shift() as AcknowledgedCall
      this.#bytes -= sizeOfCall(oldest.payloads)
      this.#forgotten = { ...oldest, payloads: [] }
    }
  }

  /** Removes and returns the calls that a replica's lineage lacks. `complete` is false if it lacks forgotten ones too. */
  takeMissing(status: ReplicaStatus): { readonly calls: readonly AcknowledgedCall[]; readonly complete: boolean } {
    const all = this.#calls
    const calls: AcknowledgedCall[] = []
    this.#calls = createFifo()
    for (let call = all.shift(); call !== undefined; call = all.shift()) (includes(status, call) ? this.#calls : calls).push(call)
    for (const { payloads } of calls) this.#bytes -= sizeOfCall(payloads)
    const complete = this.#forgotten === undefined || includes(status, this.#forgotten)
    if (!complete) this.#forgotten = undefined
    return { calls, complete }
  }
}

function includes(status: ReplicaStatus, call: AcknowledgedCall): boolean {
  return call.lineage === status.lineage || hasInherited(status, call)
}

/** The leader that wrote the last inherited entry had all that was committed by its term (leader completeness). */
export function hasInherited({ forks = [] }: ReplicaStatus, entry: CommittedEntry): boolean {
  return forks.some(
    ([parent, index, term, shared]: Fork) => parent === entry.lineage && entry.index <= (entry.term <= term ? index : shared),
  )
}
