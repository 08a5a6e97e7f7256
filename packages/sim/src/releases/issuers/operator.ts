import { fileLog, MosaikError, type Network, networkOn, secretKey } from '@mosaik/node'
import { printingLogger } from '../../operations/cluster.ts'
import type { RunOptions, SeedOutcome } from '../../outcome.ts'
import { type Ledger, openLedger } from '../changes/program.ts'
import { ImperfectIssuer, TeeVendor } from './issuer.ts'
import { type IssuerFault, IssuersRun } from './run.ts'

/** The longest election timeout, and the round trips of an election and a write. */
const ELECTION_MS = 3_000
const BACK_MS = 120_000
/** A minute until the next request, and the time until every clock accepts its ticket. */
const RENEWED_MS = 70_000
const VOTERS = ['voter1', 'voter2', 'voter3']

/** Runs the simulation of a group with an imperfect issuer or vendor. */
export async function runIssuersSeed(seed: string, options: RunOptions = {}): Promise<SeedOutcome> {
  const run = new IssuersRun(seed, options)
  const operator = new IssuersOperator(run, seed)
  const outcome = await run.play('releases', seed, [JSON.stringify(run.plan)], () => operator.play())
  // Open networks would keep the simulation in memory. The closes never finish, because virtual time has stopped.
  for (const network of operator.networks) network.close().catch(() => {})
  return outcome
}

interface TicketHolder extends Ledger {
  readonly name: string
  readonly network: Network
  readonly issuer: ImperfectIssuer
  /** Time of the call of the pending write. */
  calledAt?: number | undefined
  /** Time of the call of the latest acknowledged write. */
  wroteAt: number
}

/** Plays the episodes, writes through every node, and judges the waits. */
class IssuersOperator {
  readonly networks: Network[] = []
  readonly #run: IssuersRun
  readonly #seed: string
  readonly #vendor: TeeVendor | undefined
  readonly #acknowledged: number[] = []
  #holders: TicketHolder[] = []
  #keys = 0
  /** The last time at which a node started or lacked a valid ticket, or the vendor was down. */
  #gapAt = 0

  constructor(run: IssuersRun, seed: string) {
    this.#run = run
    this.#seed = seed
    this.#vendor = run.plan.credential === 'attestation' ? new TeeVendor(run.world.clock.now()) : undefined
  }

  /** A node that has not written since the last gap. The group is back when there is none. */
  get #absent(): TicketHolder | undefined {
    return this.#holders.find(({ wroteAt }) => wroteAt <= this.#gapAt)
  }

  async play(): Promise<number> {
    const run = this.#run
    run.every(100, () => this.#check())
    run.every(1_000, () => this.#holders.forEach((holder) => void this.#write(holder).catch(run.surprise)))
    await this.#start(run.plan.hasObserver ? [...VOTERS, 'observer'] : VOTERS)
    let backInMs = await this.#settle()
    for (const episode of run.plan.episodes) {
      const victims = run.draw.some(this.#holders, run.draw.pick([1, 2, Infinity]))
      run.log(`episode: ${episode} for ${victims.map(({ name }) => name).join(', ')}`)
      await (episode === 'restart' ? this.#restart(victims) : this.#failRenewals(victims, episode === 'outage'))
      backInMs = Math.max(backInMs, await this.#settle())
    }
    await run.rest(this.#holders.map(({ group }) => group))
    return backInMs
  }

  async #start(names: readonly string[]): Promise<void> {
    const [run, vendor] = [this.#run, this.#vendor]
    if (vendor !== undefined) vendor.isDown = run.draw.chance(0.4)
    for (const name of names) {
      const isVoter = VOTERS.includes(name)
      const endpoint = await run.world.endpoint('issuers', {
        clockSkew: run.draw.int(-run.plan.maxSkewMs, run.plan.maxSkewMs),
        logger: run.detail === undefined ? false : printingLogger(name, run.detail),
        ...(isVoter && { secretKey: secretKey(`issuers ${this.#seed} ${name}`) }),
      })
      const storage = (id: string) => fileLog(`/data/${id}`, { disk: run.world.disk(name).mount() })
      const network = await networkOn(endpoint, {
        replicas: 3,
        discovery: { bootstrap: this.#holders.flatMap((other) => other.network.local.addresses) },
        ...(isVoter ? { groups: { storage } } : { client: true }),
      })
      this.networks.push(network)
      const issuer = new ImperfectIssuer(run, name)
      const validator = await (vendor === undefined ? issuer.keepJwt(network) : issuer.attest(network, vendor))
      this.#holders.push({ name, network, issuer, wroteAt: -1, ...openLedger(network, run.plan, { rulesVersion: 0 }, validator) })
      this.#gapAt = run.now
      run.log(`start ${name} (${network.local.id.slice(-6)})`)
    }
    if (vendor?.isDown !== true) return
    await run.pass(run.draw.int(1_000, 150_000))
    run.log('the vendor is back from an outage')
    vendor.isDown = false
  }

  #restart(victims: readonly TicketHolder[]): Promise<void> {
    for (const { name, network } of victims) {
      this.#run.world.vanish(network.discovery.endpoint)
      this.#run.world.disk(name).killAll()
    }
    this.#holders = this.#holders.filter((holder) => !victims.includes(holder))
    return this.#start(victims.map(({ name }) => name))
  }

  async #failRenewals(victims: readonly TicketHolder[], lasts: boolean): Promise<void> {
    const [run, gapAt] = [this.#run, this.#gapAt]
    const ofJwts: IssuerFault[] = this.#vendor === undefined ? ['cached', 'expired'] : []
    const type = run.draw.pick<IssuerFault>(['error', 'silence', 'late', 'foreign', ...ofJwts])
    run.log(`the issuer's fault is: ${type}`)
    for (const { issuer } of victims) issuer.fault = { type, lasts }
    await run.pass(run.plan.lifetimeMs * (lasts ? run.draw.float(0.5, 2.5) : 1))
    for (const { issuer } of victims) issuer.fault = undefined
    run.log('the issuer works')
    // An older ticket may still expire before the first renewal that succeeds.
    if (lasts) await run.pass(run.plan.lifetimeMs / 3)
    if (this.#gapAt === gapAt) return
    if (lasts) run.count('gaps between tickets')
    else run.violate('tickets-are-renewed', 'a node had no valid ticket after one bad renewal')
  }

  /** Waits until the group is back with all its writes, and returns how long that took, ms. */
  async #settle(): Promise<number> {
    const [run, began] = [this.#run, this.#run.now]
    await run.reach('tickets-are-renewed', RENEWED_MS, () => {
      const lacking = this.#holders.find(({ issuer }) => !issuer.hasValidTicket)
      return lacking && `${lacking.name} has no valid ticket`
    })
    await run.until(() => this.#absent === undefined, Infinity)
    const [backInMs, keys] = [run.now - began, [...this.#acknowledged]]
    run.log('every node writes')
    await run.reach('writes-stay', 30_000, () => {
      const states = this.#holders.map((holder) => holder.read())
      const lost = keys.find((key) => states.some((state) => !state.has(key)))
      return lost === undefined ? undefined : `a node lacks write ${lost}`
    })
    return backInMs
  }

  #check(): void {
    const run = this.#run
    if (this.#vendor?.isDown === true || this.#holders.some(({ issuer }) => !issuer.hasValidTicket)) this.#gapAt = run.now
    const absent = this.#absent
    const waiting = this.#holders.find(({ calledAt = run.now }) => run.now - calledAt > ELECTION_MS)
    if (absent === undefined && waiting !== undefined)
      run.violate('renewals-interrupt-nothing', `a write of ${waiting.name} has waited for ${ELECTION_MS} ms`)
    if (absent !== undefined && run.now - this.#gapAt > BACK_MS)
      run.violate('refusals-pass', `${absent.name} cannot write ${BACK_MS} ms after the gap: ${absent.network.whyNotReady().join('; ')}`)
  }

  async #write(holder: TicketHolder): Promise<void> {
    if (holder.calledAt !== undefined) return
    const [run, key] = [this.#run, ++this.#keys]
    holder.calledAt = run.now
    try {
      await holder.write(key)
      this.#acknowledged.push(key)
      holder.wroteAt = holder.calledAt
      if (this.#absent === undefined) run.count('timely writes')
    } catch (error) {
      if (!MosaikError.is(error)) throw error
      if (this.#absent === undefined && this.#holders.includes(holder))
        run.violate('renewals-interrupt-nothing', `a write of ${holder.name} has failed: ${error.message}`)
    }
    holder.calledAt = undefined
  }
}
