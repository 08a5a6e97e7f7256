import type { Ticket, TicketValidator } from '@mosaik/core'
import { issueJwt, jwtValidator, publicJwtKey } from '@mosaik/core/jwt'
import type { Network } from '@mosaik/node'
import { attest, type Collateral, type CollateralSource, createCollateralStore, type QuoteProvider, teeValidator } from '@mosaik/tee'
import { createMockTee, type MockTee } from '@mosaik/tee/testing'
import type { IssuerFault, IssuersRun } from './run.ts'

/** Time within which a ticket reaches all peers, ms. */
const SPREAD_MS = 1_000
const KEPT_TICKETS = 3
const KEY = { alg: 'EdDSA', key: new Uint8Array(32).fill(1) } as const
const FOREIGN_KEY = { ...KEY, key: new Uint8Array(32).fill(2) }
const IMAGE = { rtmr1: 'a1'.repeat(48) }

/** The vendor of all guests' hardware. */
export class TeeVendor {
  isDown = false
  readonly genuine: MockTee
  readonly foreign: MockTee

  constructor(now: number) {
    this.genuine = createMockTee({ now, measurements: IMAGE })
    this.foreign = createMockTee({ now, vendor: this.genuine.vendor, measurements: { rtmr1: 'b2'.repeat(48) } })
  }
}

/** Gives one process its tickets, and records when they are valid. It never looks at what the node publishes. */
export class ImperfectIssuer {
  /** The fault of the next request, or of all requests if it lasts. */
  fault: { readonly type: IssuerFault; readonly lasts: boolean } | undefined
  readonly #run: IssuersRun
  readonly #name: string
  /** For each ticket, the period of the world's clock in which every peer accepts it. */
  readonly #periods: { readonly from: number; readonly until: number }[] = []

  constructor(run: IssuersRun, name: string) {
    this.#run = run
    this.#name = name
  }

  get hasValidTicket(): boolean {
    const now = this.#run.world.clock.now()
    return this.#periods.slice(-KEPT_TICKETS).some(({ from, until }) => from <= now && now < until)
  }

  async keepJwt({ discovery, local }: Network): Promise<TicketValidator> {
    const { plan, world, draw } = this.#run
    const { lifetimeMs, check } = plan
    const hasLifetime = draw.chance(0.5)
    const expiresIn = check === 'maxAge' && hasLifetime ? 10 * lifetimeMs : lifetimeMs
    let cached: Ticket
    const next = async (): Promise<Ticket> => {
      const askedAt = world.clock.now()
      const fault = await this.#request()
      if (fault === 'cached') return cached
      const issuedAt = askedAt + plan.aheadMs - (fault === 'expired' ? 2 * expiresIn : 0)
      if (fault !== 'expired') this.#record(fault, check === 'none' ? 0 : issuedAt, issuedAt + lifetimeMs)
      const times = { issuedAt, expiresIn, ...(check === 'nbf' && { notBefore: issuedAt }) }
      return (cached = issueJwt({ key: fault === 'foreign' ? FOREIGN_KEY : KEY, peer: local.id, ...times }))
    }
    await discovery.keepTicket(next, hasLifetime ? { lifetime: lifetimeMs } : {})
    return jwtValidator({ keys: [publicJwtKey(KEY)], ...((check === 'maxAge' || check === 'maxLifetime') && { [check]: lifetimeMs }) })
  }

  /** The process starts without collateral. */
  async attest({ discovery }: Network, vendor: TeeVendor): Promise<TicketValidator> {
    const run = this.#run
    const { lifetimeMs, vendorMs } = run.plan
    const { clock } = discovery.endpoint
    const { provider, roots } = vendor.genuine
    const quote: QuoteProvider['quote'] = async (data) => {
      const quotedAt = clock.now()
      const fault = await this.#request()
      this.#record(fault, 0, quotedAt + lifetimeMs)
      return (fault === 'foreign' ? vendor.foreign.provider : provider).quote(data)
    }
    const fetch: CollateralSource['fetch'] = async (evidence) => {
      await run.pass(vendorMs)
      if (vendor.isDown) throw new Error('the vendor is down')
      run.count('fetches of cold collateral')
      return vendor.genuine.collateral.find(evidence) as Collateral
    }
    await attest(discovery, { provider: { ...provider, quote }, lifetime: lifetimeMs, clock })
    const collateral = await createCollateralStore({ sources: [{ platform: 'tdx', fetch }], clock })
    return teeValidator({ id: 'guests', tdx: { measurements: IMAGE, roots }, collateral })
  }

  /** Fails or delays a request, and returns its fault. */
  async #request(): Promise<IssuerFault | undefined> {
    const run = this.#run
    const { type, lasts } = this.fault ?? {}
    if (lasts !== true) this.fault = undefined
    run.detail?.(`${this.#name} asks for a ticket: ${type ?? 'granted'}`)
    if (type !== undefined) run.count('bad renewals')
    if (type === 'error') throw new Error('the issuer is down')
    if (type === 'silence') await new Promise(() => {})
    if (type === 'late') await run.pass(run.draw.int(1_000, run.plan.lifetimeMs / 6))
    return type
  }

  #record(fault: IssuerFault | undefined, notBefore: number, expiresAt: number): void {
    const { plan, world } = this.#run
    const from = Math.max(world.clock.now() + SPREAD_MS, notBefore + plan.maxSkewMs)
    this.#periods.push({ from, until: fault === 'foreign' ? from : expiresAt - plan.maxSkewMs })
  }
}
