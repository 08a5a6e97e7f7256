import type { LocalProcesses, PeerId } from '@mosaik/core'
import { isVoter, sameMember } from '../logic/configuration.ts'
import type { State } from '../logic/state.ts'
import type { MemberId } from '../logic/types.ts'

/** A bonded member's process is checked once the member has been silent for this many heartbeat intervals. */
const LATE = 1.5

interface Watched {
  readonly member: MemberId
  hasEnded: (() => boolean) | undefined
}

/** Finds the voters on this machine whose process has ended. It keeps an entry for each bonded member and each voter. */
export class ProcessWatch {
  readonly #processes: LocalProcesses | undefined
  readonly #watched = new Map<PeerId, Watched>()

  constructor(processes: LocalProcesses | undefined) {
    this.#processes = processes
  }

  onBondUp(member: MemberId): void {
    if (this.#processes !== undefined) this.#watched.set(member.peerId, { member, hasEnded: undefined })
  }

  /** A bonded member has announced the id of its process. */
  onAnnounced(peerId: PeerId, process: Uint8Array): void {
    const watched = this.#watched.get(peerId)
    if (watched !== undefined) watched.hasEnded ??= this.#processes?.watch(process)
  }

  /** Returns the voters whose process has ended, each once. `heard`: ms since each bond was last alive. */
  takeEnded({ peers, log, options }: Readonly<State>, heard: ReadonlyMap<PeerId, number>): MemberId[] {
    const ended: MemberId[] = []
    for (const [peerId, { member, hasEnded }] of this.#watched) {
      const silence = heard.get(peerId)
      if (!isVoter(log.configuration, member)) {
        if (silence === undefined && !peers.has(peerId)) this.#watched.delete(peerId)
        continue
      }
      const isOnTime = sameMember(peers.get(peerId)?.id, member) && (silence ?? 0) < LATE * options.timing.heartbeatInterval
      if (isOnTime || hasEnded?.() !== true) continue
      this.#watched.delete(peerId)
      ended.push(member)
    }
    return ended
  }
}
