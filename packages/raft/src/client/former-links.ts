import { type CloseReason, CloseReasons } from '@mosaik/core'
import { HostSilent, type ReplicaLink } from '../link/replica-link.ts'
import type { ReplicaFrame } from '../link/wire.ts'
import type { ClientReads, LinkEnding } from './client-reads.ts'

/** Time for which a replica may report that it cannot complete calls before its queries move, ms. */
const LEADERLESS_MS = 1_000
const Released: CloseReason = { ...CloseReasons.Cancelled, detail: 'the client has moved to another replica' }

interface FormerLink {
  /** Whether the replica has been silent, so that a query may have blocked it. */
  wasSilent: boolean
  /** The monotonic time since which the replica's frames have had neither a leader nor an answer. */
  leaderlessSince: number | undefined
}

/** Says how the end of a link counts for the queries on it. */
export function endingOf(reason: CloseReason, wasSilent: boolean): LinkEnding {
  if (reason === HostSilent) return 'lost'
  if (wasSilent && reason !== Released) return 'blocked'
  return reason.code === CloseReasons.UnexpectedClose.code ? 'lost' : 'orderly'
}

/** The links that a client has left, but keeps open for the answers to queries that must not run on a second member. */
export class FormerLinks {
  readonly #reads: ClientReads
  readonly #wake: () => void
  readonly #links = new Map<ReplicaLink, FormerLink>()

  constructor(reads: ClientReads, wake: () => void) {
    this.#reads = reads
    this.#wake = wake
  }

  /** Takes over a link until its queries have ended. */
  keep(link: ReplicaLink, wasSilent: boolean): void {
    const former: FormerLink = { wasSilent, leaderlessSince: undefined }
    this.#links.set(link, former)
    void link.ended.then((reason) => {
      this.#links.delete(link)
      this.#reads.release(link, endingOf(reason, former.wasSilent))
      this.#wake()
    })
  }

  has(link: ReplicaLink): boolean {
    return this.#links.has(link)
  }

  receive(link: ReplicaLink, [, , status, , outcomes]: ReplicaFrame): void {
    const former = this.#links.get(link) as FormerLink
    const answers = outcomes.filter((outcome) => outcome[0] === 'answer')
    for (const answer of answers) this.#reads.receiveLate(link, answer)
    former.leaderlessSince = status?.leader === null && answers.length === 0 ? (former.leaderlessSince ?? link.heardAt) : undefined
    if (link.heardAt - (former.leaderlessSince ?? Infinity) > LEADERLESS_MS) link.end(Released)
  }

  /** A replica counts as silent if it was last heard before the monotonic time `silentBefore`. */
  tick(silentBefore: number): void {
    for (const [link, former] of this.#links) {
      former.wasSilent ||= link.heardAt < silentBefore
      if (!this.#reads.waitsOn(link)) link.end(Released)
    }
  }

  close(): void {
    for (const link of this.#links.keys()) link.end(Released)
  }
}
