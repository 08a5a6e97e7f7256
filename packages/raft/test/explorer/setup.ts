import { uniqueId } from '@mosaik/core'
import type { PeerId } from '@mosaik/core'
import { DEFAULT_LIMITS } from '../../src/logic/options.ts'
import type { CoreOptions, Limits, Timing } from '../../src/logic/options.ts'

/** Time of one tick, ms. Every timeout is a few ticks, so that few steps separate a fault from its consequences. */
export const TICK = 100

const TIMING: Timing = {
  heartbeatInterval: TICK,
  electionTimeout: 2 * TICK,
  electionJitter: 5 * TICK,
  bootstrapDelay: 3 * TICK,
  memberGrace: 4 * TICK,
  newcomerDelay: TICK,
  recoveryTimeout: 6 * TICK,
  queryTimeout: TICK,
}

const GROUP = uniqueId('the group')

export interface MemberSetup {
  readonly name: string
  /** The member's position. Members with lower positions campaign sooner. */
  readonly place: number
  readonly isDurable: boolean
  readonly isObserver: boolean
  readonly limits: Partial<Limits>
  /** The option `replicas`. A member that has it resubmits no commands, as a database does not. */
  readonly replicas?: number
}

export function quorumOf(replicas = 1): number {
  return Math.floor(replicas / 2) + 1
}

export function optionsOf({ name, isDurable, isObserver, limits, replicas }: MemberSetup, incarnation: string): CoreOptions {
  return {
    me: { peerId: name as PeerId, incarnation },
    groupId: GROUP,
    preference: isObserver ? 'observer' : 'normal',
    durable: isDurable,
    timing: TIMING,
    maxVoters: 5,
    minMembers: replicas ?? 1,
    quorum: quorumOf(replicas),
    replicas,
    limits: { ...DEFAULT_LIMITS, ...limits },
  }
}
