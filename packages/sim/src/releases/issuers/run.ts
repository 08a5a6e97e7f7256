import { simWorld, type SimWorld } from '@mosaik/node/testing'
import { createDraw, type Draw } from '../../draw.ts'
import type { RunOptions } from '../../outcome.ts'
import { RuledRun } from '../../ruled-run.ts'
import type { ChangesPlan } from '../changes/run.ts'

const STORY_LINES = 60

const RULES = {
  'renewals-interrupt-nothing': 'while every node has a valid ticket, no write waits longer than an election (docs/reference/discovery.md)',
  'refusals-pass': 'a group is back within two minutes after every node has a valid ticket again (docs/reference/discovery.md)',
  'tickets-are-renewed':
    'one bad renewal leaves a node a valid ticket, and a failed one is retried each minute (docs/reference/discovery.md)',
  'writes-stay': 'every member has each acknowledged write (docs/consistency.md)',
  'no-surprises': 'calls fail only with a MosaikError, and no rejection is unhandled',
} as const

export const ISSUER_COUNTS = ['timely writes', 'bad renewals', 'gaps between tickets', 'fetches of cold collateral'] as const

/** Whether a seed has an imperfect issuer or vendor. */
export function isOfIssuers(seed: string): boolean {
  return Number(seed) % 1_000 >= 900
}

/** How a request for a ticket goes wrong. A foreign ticket has a key or an image that no peer accepts. */
export type IssuerFault = 'error' | 'silence' | 'late' | 'foreign' | 'cached' | 'expired'

export interface IssuersPlan extends Pick<ChangesPlan, 'form' | 'credential' | 'hasObserver' | 'retained'> {
  readonly lifetimeMs: number
  /** Largest error of a node's clock. */
  readonly maxSkewMs: number
  /** Error of the issuer's clock. */
  readonly aheadMs: number
  /** The check that refuses a JWT before its time of issue. */
  readonly check: 'nbf' | 'maxAge' | 'maxLifetime' | 'none'
  /** Time that the vendor needs for a reply. */
  readonly vendorMs: number
  readonly episodes: readonly ('bad renewal' | 'outage' | 'restart')[]
}

/** The simulation of one group whose tickets come from an imperfect issuer or vendor. */
export class IssuersRun extends RuledRun<keyof typeof RULES, (typeof ISSUER_COUNTS)[number]> {
  readonly plan: IssuersPlan
  readonly world: SimWorld
  readonly draw: Draw

  constructor(seed: string, options: RunOptions) {
    super({ rules: RULES, counts: ISSUER_COUNTS }, STORY_LINES, options)
    const draw = (this.draw = createDraw(`issuers ${seed}`))
    // A renewal makes peers check a node again, so only long tickets show whether they retry by themselves.
    const isLong = draw.chance(0.3)
    this.plan = {
      form: draw.pick(['group', 'database', 'database', 'collection'] as const),
      credential: draw.pick(['jwt', 'jwt', 'attestation'] as const),
      hasObserver: draw.chance(0.5),
      retained: draw.pick([8, 4_096]),
      lifetimeMs: isLong ? 12 * 3_600_000 : draw.pick([60_000, 60_000, 90_000, 180_000]),
      maxSkewMs: draw.pick([0, 50, 2_000]),
      aheadMs: draw.pick([-3_000, 50, 2_000, 5_000]),
      check: draw.pick(['nbf', 'nbf', 'maxAge', 'maxLifetime', 'none'] as const),
      vendorMs: draw.pick([300, 3_000]),
      episodes: Array.from({ length: 3 }, () =>
        isLong ? 'restart' : draw.pick(['bad renewal', 'bad renewal', 'outage', 'restart'] as const),
      ),
    }
    this.world = simWorld({ seed: `issuers ${seed}`, latency: { min: 1, max: draw.pick([2, 20]) }, traceLines: 0 })
  }
}
