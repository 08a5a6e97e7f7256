import type { PeerId } from '@mosaik/core'
import { type AuditSubject, type AuditTrail, auditTrailOf, type Refused } from '@mosaik/core/internal'
import type { PeerContext } from '@mosaik/discovery'
import type { GroupMember } from '../driver/member/member.ts'
import type { SteerRequest } from '../wire/steering.ts'

/** Writes the requests that other nodes make of this node's members to its audit trail. */
export class OperatorActs {
  readonly #context: PeerContext
  readonly #trail: AuditTrail
  /** For each member, the process that has last asked for an action which callers repeat. */
  readonly #repeating = new WeakMap<GroupMember, Map<SteerRequest['action'], string>>()

  constructor(context: PeerContext) {
    this.#context = context
    this.#trail = auditTrailOf(context.endpoint)
  }

  /** Logs a request that has been admitted, if it is the act of an operator. */
  async admitted(caller: PeerId, request: SteerRequest, member: GroupMember): Promise<void> {
    const { action, act } = request
    const isRead = action === 'read' || action === 'read-stale'
    if (isRead && request.isBackup !== true) return
    // A command has only just joined the network, so its label may not have arrived.
    if (this.#context.entryOf(caller)?.about === undefined) await this.#context.sync(caller)
    const subject = this.#subjectOf(caller, member)
    if (isRead) this.#trail.readingAct('backup', subject)
    else if (action === 'declare' && act !== undefined) this.#trail.act(act, subject)
    else if (action === 'transfer' || action === 'recover') this.#trail.act(action, subject)
    else if (action === 'upgrade' && this.#isFirst(caller, action, member)) this.#trail.act(action, subject)
    else if (action === 'read-log' && this.#isFirst(caller, action, member)) this.#trail.readingAct('archiver', subject)
  }

  /** Notes that an upgrade has succeeded, so that the next request for one is a new act. */
  upgraded(member: GroupMember): void {
    this.#repeating.get(member)?.delete('upgrade')
  }

  refused(what: Refused, caller: PeerId, member: GroupMember): void {
    this.#trail.refused(what, this.#subjectOf(caller, member))
  }

  #isFirst(caller: PeerId, action: SteerRequest['action'], member: GroupMember): boolean {
    const latest = this.#repeating.getOrInsertComputed(member, () => new Map())
    const run = `${caller} ${this.#context.entryOf(caller)?.startedAt}`
    const isFirst = latest.get(action) !== run
    latest.set(action, run)
    return isFirst
  }

  #subjectOf(peer: PeerId, { env }: GroupMember): AuditSubject {
    return { group: env.groupId, name: env.label.name, peer, label: this.#context.entryOf(peer)?.about?.label }
  }
}
