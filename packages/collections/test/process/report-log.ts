import type { MemberSlot } from './cluster.ts'
import { type Kind, KINDS, subjects, type Write } from './kinds.ts'
import { Ledger } from './ledger.ts'
import { Outages } from './outages.ts'
import type { MemberProcess, ReportedMember, MemberReport } from './processes.ts'

export type StatesReport = MemberReport & { readonly type: 'states' }

/** Collects the reports of the members and the witness. */
export class ReportLog {
  readonly ledgers: ReadonlyMap<Kind, Ledger> = new Map(KINDS.map((kind) => [kind, new Ledger(subjects[kind])]))
  readonly outages = new Outages()
  /** Each collection's leader, as the witness reports it. */
  readonly leaders = new Map<Kind, string | null>()
  readonly members = new Map<Kind, readonly ReportedMember[]>()
  /** The latest state that each process has reported. */
  readonly states = new Map<MemberSlot, StatesReport>()
  /** Number of lineages that were bootstrapped or forked. */
  lineages = 0
  failure: string | undefined

  onReport(slot: MemberSlot, process: MemberProcess, report: MemberReport): void {
    switch (report.type) {
      case 'given':
        this.#ledger(report.kind).given(process.name, report.number, revived(report.write))
        return this.outages.given(process.name, report.number)
      case 'done':
        this.#ledger(report.kind).acknowledged(process.name, report.number, report.index, report.result)
        return this.outages.acknowledged(report.kind, process.name, report.number)
      case 'failed':
        return this.#ledger(report.kind).failed(process.name, report.number, report.code)
      case 'seen':
        return this.#ledger(report.kind).seen(report.index, revived(report.write), report.result)
      case 'missed':
        return this.#ledger(report.kind).missed(report.index)
      case 'leader':
        return void this.leaders.set(report.kind, report.leader)
      case 'members':
        return void this.members.set(report.kind, report.members)
      case 'lineage':
        return void this.lineages++
      case 'states':
        return void this.states.set(slot, report)
      case 'surprise':
        return this.fail(`${process.name} says of its ${report.kind}: ${report.what}`)
      case 'started':
      case 'online':
      case 'stopped':
    }
  }

  /** Records that a process has ended. */
  gone(name: string): void {
    for (const ledger of this.ledgers.values()) ledger.gone(name)
    this.outages.gone(name)
  }

  fail(what: string): void {
    this.failure ??= what
  }

  #ledger(kind: Kind): Ledger {
    return this.ledgers.get(kind) as Ledger
  }
}

/** Restores the undefined arguments that JSON has turned into null. */
function revived([method, ...args]: Write): Write {
  return [method, ...args.map((arg) => arg ?? undefined)]
}
