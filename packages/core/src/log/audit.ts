/** The audit trail: one line for each act of an operator, and for each refused key, ticket or token. docs/security.md describes it. */
import type { GroupId, PeerId } from '../id/types.ts'
import { shortId } from '../id/unique-id.ts'
import type { Endpoint } from '../net/endpoint.ts'
import { type Allowance, createAllowance } from '../time/allowance.ts'
import { AUDIT_COMPONENT, componentLogger, type Logger } from './logger.ts'
import { singleLine } from './single-line.ts'

/** The group that a caller has acted on, and the caller. */
export interface AuditSubject {
  readonly group: GroupId
  /** The group's name, unless it is secret. */
  readonly name?: string | undefined
  readonly peer?: PeerId | undefined
  /** The label that the peer has given itself. */
  readonly label?: string | undefined
  /** The IP address of a caller over HTTP. */
  readonly address?: string | undefined
}

/** What a node has refused. `write` is a request that needs more than the caller's read key. */
export type Refused = 'key' | 'ticket' | 'token' | 'write'

/** The acts that a read key allows. */
export type ReadingAct = 'backup' | 'archiver'

/** The number of lines of one kind that are written at once. After those, the trail writes one for each `REFILL_MS`. */
const BURST = { refusals: 20, readingActs: 10_000 }
const REFILL_MS = 10_000
/** Maximum length of a name or a label in a line, in characters. */
const MAX_TEXT = 200

interface Limit {
  readonly allowance: Allowance
  /** Number of lines that were left out since the last one of this kind. */
  omitted: number
}

type Node = Pick<Endpoint, 'logger' | 'clock' | 'metrics' | 'networkId'>

export class AuditTrail {
  readonly #node: Node
  readonly #logger: Logger
  readonly #limits = new Map<string, Limit>()

  constructor(node: Node) {
    this.#node = node
    this.#logger = componentLogger(node.logger, AUDIT_COMPONENT)
  }

  /** Logs an act that needs the full key. Such a line is never left out. */
  act(act: string, subject: AuditSubject): void {
    this.#write(act, subject, 0)
  }

  /** Logs an act that needs only a read key. A reader must not be able to fill the disk, so these lines have a limit. */
  readingAct(act: ReadingAct, subject: AuditSubject): void {
    this.#writeLimited(act, subject, BURST.readingActs)
  }

  /** Logs a refusal, within a limit for each kind. The metric also counts those that are left out. */
  refused(what: Refused, subject: AuditSubject): void {
    const { metrics, networkId } = this.#node
    metrics.counter('mosaik.audit.refusals', { network: shortId(networkId), what }).add()
    this.#writeLimited(`refused ${what}`, subject, BURST.refusals)
  }

  #writeLimited(event: string, subject: AuditSubject, burst: number): void {
    const limit = this.#limits.getOrInsertComputed(event, () => ({ allowance: createAllowance(burst, REFILL_MS), omitted: 0 }))
    const now = this.#node.clock.monotonic()
    if (limit.allowance.nextAt() > now) {
      limit.omitted++
      return
    }
    limit.allowance.spend(now)
    this.#write(event, subject, limit.omitted)
    limit.omitted = 0
  }

  #write(event: string, { group, name, peer, label, address }: AuditSubject, omitted: number): void {
    // oxlint-disable-next-line no-restricted-globals -- only formats the clock's time
    const time = new Date(this.#node.clock.now()).toISOString()
    const fields = [`audit=${quoted(event)}`, `time=${time}`, `group=${shortId(group)}`]
    if (name !== undefined) fields.push(`name=${quoted(name)}`)
    if (peer !== undefined) fields.push(`peer=${peer}`)
    if (label !== undefined) fields.push(`label=${quoted(label)}`)
    if (address !== undefined) fields.push(`address=${quoted(address)}`)
    if (omitted > 0) fields.push(`omitted=${omitted}`)
    this.#logger.info('%s', fields.join(' '))
  }
}

/** A caller's text can neither end its field nor its line. */
function quoted(text: string): string {
  return JSON.stringify(singleLine(text.slice(0, MAX_TEXT)))
}

const trails = new WeakMap<Node, AuditTrail>()

/** Returns the trail of a node. All its layers share that one, and so its limits. */
export function auditTrailOf(endpoint: Node): AuditTrail {
  return trails.getOrInsertComputed(endpoint, () => new AuditTrail(endpoint))
}
