import type { HeldLock, LocksWriter } from '@mosaik/node'
import { type Holding, HoldingOracle } from '../harness/holdings.ts'
import type { CoordinationMember } from '../harness/member.ts'
import type { LocksRun } from './rules.ts'

export const LOCK_NAMES = ['leader', 'a', 'b'] as const
/** Time for which a lineage in memory or a child with a `quorum` grants nothing, in ms. */
const QUORUM_WAIT_MS = 20_000

type Member = CoordinationMember<LocksWriter>

/** One call of `acquire` or `tryAcquire`, from the call to the release. */
export interface AskedLock {
  readonly member: Member
  readonly name: string
  readonly mode: 'exclusive' | 'shared'
  /** False for `tryAcquire`, which has no place in the queue while it waits for the gate. */
  readonly mayQueue: boolean
  readonly requestedAt: number
  /** The member's lineage at the time of the call. */
  readonly lineage: string | undefined
  grant?: Grant
  /** Virtual time at which the request was given up, or its lock was released or lost. */
  endedAt: number
}

interface Grant extends Holding {
  readonly token: number
  readonly at: number
  readonly lineage: string | undefined
}

/** Judges what the clients of Locks are granted, and what `holders()` shows. */
export class LockOracle {
  readonly #run: LocksRun
  readonly #holdings: HoldingOracle
  readonly #requests: AskedLock[] = []
  /** The requests that wait or hold. */
  readonly #open = new Set<AskedLock>()
  /** For each lineage, the virtual time at which its first member entered it, and its parent. */
  readonly #lineages = new Map<string | undefined, { readonly beganAt: number; readonly parent: string | undefined }>()
  /** For each lock, the last time at which a client held it. */
  readonly #heldAt = new Map<string, number>()

  constructor(run: LocksRun) {
    this.#run = run
    this.#holdings = new HoldingOracle(run, run.plan.quorum !== undefined)
  }

  get hasGranted(): boolean {
    return this.#heldAt.size > 0
  }

  started(member: Member): void {
    member.spawn(async () => {
      for await (const event of member.handle.group.events()) {
        if (event.type === 'lineage' && !this.#lineages.has(event.lineage))
          this.#lineages.set(event.lineage, { beganAt: this.#run.now, parent: event.parent })
      }
    })
  }

  requested(member: Member, name: string, mode: AskedLock['mode'], mayQueue: boolean): AskedLock {
    const request: AskedLock = { member, name, mode, mayQueue, requestedAt: this.#run.now, lineage: member.lineage, endedAt: Infinity }
    this.#run.detail?.(`${textOf(request)} begins`)
    this.#requests.push(request)
    this.#open.add(request)
    return request
  }

  granted(request: AskedLock, { token, signal, mode, peer }: HeldLock): void {
    const run = this.#run
    const { member, name } = request
    run.detail?.(`${textOf(request)} is granted with the token ${token}`)
    if (!Number.isSafeInteger(token) || mode !== request.mode || peer !== member.endpoint.id)
      run.surprise(`${textOf(request)} is granted as ${mode} to ${peer}, with the token ${token}`)
    if (signal.aborted) return this.ended(request)
    const grant: Grant = { member, names: [name], isShared: mode === 'shared', signal, token, at: run.now, lineage: member.lineage }
    this.#holdings.begin(grant)
    this.#checkToken(request, grant)
    this.#checkOrder(request)
    this.#countGrant(request)
    const beganAt = this.#lineages.get(grant.lineage)?.beganAt ?? run.now
    if (this.#waits(grant.lineage) && run.now + run.interruptions.slackMs < run.interruptions.earliest(beganAt, QUORUM_WAIT_MS))
      run.violate('quorum-waits', `${textOf(request)} is granted ${Math.round(run.now - beganAt)} ms after its lineage began`)
    request.grant = grant
    this.#heldAt.set(name, run.now)
    signal.addEventListener('abort', () => this.ended(request))
  }

  /** Checks a holder that runs again. Reading `signal` must notice a lost lock even before any timer has fired. */
  woke(request: AskedLock, lock: HeldLock): void {
    if (request.grant !== undefined && this.#holdings.isOvertaken(request.grant) && !lock.signal.aborted)
      this.#run.violate('holder-gives-up-first', `${textOf(request)} still seems valid after a pause in which another node got the lock`)
  }

  releasing(request: AskedLock): void {
    if (request.member.mergedAt > (request.grant?.at ?? Infinity)) this.#run.count('locks lost in a merge')
    if (request.grant !== undefined) this.#holdings.end(request.grant)
    this.ended(request)
  }

  released(request: AskedLock, lock: HeldLock, calledAt: number): void {
    const { now, plan, interruptions } = this.#run
    if (request.member.state === 'killed') return
    if (!lock.signal.aborted) this.#run.violate('release-ends', `the signal of ${textOf(request)} has not aborted after release()`)
    if (now - Math.max(calledAt, request.member.awakeSince) > 1.02 * plan.leaseMs + interruptions.slackMs)
      this.#run.violate('release-ends', `the release of ${textOf(request)} took ${Math.round(now - calledAt)} ms`)
  }

  /** Checks that `tryAcquire` had a reason to return nothing. */
  refused(request: AskedLock): void {
    const run = this.#run
    const since = request.requestedAt - run.interruptions.slackMs
    run.count('tries refused')
    const hasRival = this.#requests.some((other) => other !== request && conflict(request, other) && other.endedAt >= since)
    if (!hasRival && this.#areLeasesOver(since)) run.violate('free-locks-are-granted', `${textOf(request)} is refused for no reason`)
  }

  ended(request: AskedLock): void {
    if (!this.#open.delete(request)) return
    this.#run.detail?.(`${textOf(request)} ends`)
    request.endedAt = this.#run.now
    if (request.grant !== undefined) this.#heldAt.set(request.name, this.#run.now)
  }

  check(members: readonly Member[]): void {
    const run = this.#run
    const { interruptions, now } = run
    this.#holdings.check()
    for (const request of this.#open) {
      if (request.member.endedAt !== Infinity) this.ended(request)
      else if (request.grant !== undefined) this.#heldAt.set(request.name, now)
    }
    for (const request of this.#open) {
      const { member, grant, name, requestedAt } = request
      if (!member.isServed) continue
      if (grant !== undefined) this.#checkHolder(request, grant)
      else {
        const freeSince = Math.max(requestedAt, this.#heldAt.get(name) ?? 0)
        const since = now - 1_000 - interruptions.slackMs
        if (freeSince < since && this.#isGrantingSince(since))
          run.violate(
            'free-locks-are-granted',
            `${textOf(request)} waits, although nobody has held the lock for ${Math.round(now - freeSince)} ms`,
          )
      }
    }
    const reader = members.find(({ isServed }) => isServed)
    if (reader !== undefined) for (const name of LOCK_NAMES) this.#checkListed(reader, name)
  }

  /** Whether neither a lost holder's lease nor the wait of a `quorum` can have delayed a grant since `time`. */
  #isGrantingSince(time: number): boolean {
    const { interruptions, plan } = this.#run
    const waitSince = time - 1.02 * QUORUM_WAIT_MS - 1_000 - interruptions.slackMs
    const mayWait = plan.quorum !== undefined && (plan.storage === 'memory' || this.#lineages.size > 1)
    return this.#areLeasesOver(time) && (!mayWait || interruptions.isSteadySince(waitSince))
  }

  /** Whether no lost holder's lease can have lasted until `time`. */
  #areLeasesOver(time: number): boolean {
    const { interruptions, plan } = this.#run
    return interruptions.isSteadySince(time - 1.02 * plan.leaseMs - 1_000 - interruptions.slackMs)
  }

  /** Whether a lineage must wait before its first grant. */
  #waits(lineage: string | undefined): boolean {
    const { quorum, storage } = this.#run.plan
    return quorum !== undefined && (storage === 'memory' || this.#lineages.get(lineage)?.parent !== undefined)
  }

  #checkToken(request: AskedLock, grant: Grant): void {
    const { interruptions, clockErrorMs } = this.#run
    // A grant that arrives after a change of lineages may have been made in either of them.
    const isLineageKnown = request.lineage === grant.lineage
    for (const other of this.#requests) {
      const earlier = other.grant
      if (earlier === undefined || earlier.token < grant.token) continue
      const isEarlier = earlier.at < request.requestedAt
      const isSameLineage = earlier.lineage === grant.lineage && isLineageKnown && other.lineage === earlier.lineage
      const isHandedOver = other.name === request.name && conflict(request, other) && !grant.member.hasStoodStill
      const isMerged = isEarlier && interruptions.isSteadySince(request.requestedAt) && !interruptions.mayHaveLost(earlier.at)
      const isLongAgo = earlier.at + 2 * clockErrorMs + interruptions.slackMs < request.requestedAt
      if ((isSameLineage && (isEarlier || isHandedOver || earlier.token === grant.token)) || isMerged || isLongAgo)
        this.#run.violate('tokens-grow', `${textOf(request)} has the token ${grant.token}, but ${textOf(other)} had ${earlier.token}`)
    }
  }

  #checkOrder(request: AskedLock): void {
    const { interruptions } = this.#run
    for (const other of this.#open) {
      const { member, requestedAt } = other
      if (other.grant !== undefined || !conflict(request, other) || !member.isServed || member.mayLoseLease) continue
      const isQueued = other.mayQueue && other.lineage !== undefined && requestedAt + 1_000 < request.requestedAt
      if (isQueued && interruptions.isSteadySince(requestedAt))
        this.#run.violate('grants-keep-order', `${textOf(request)} is granted before ${textOf(other)}`)
    }
  }

  #countGrant(request: AskedLock): void {
    const run = this.#run
    const holders = [...this.#open].filter((other) => other.grant !== undefined && other.name === request.name)
    const previous = this.#requests.findLast((other) => other.grant !== undefined && other.name === request.name)
    run.count('grants')
    if (previous !== undefined && previous.endedAt > request.requestedAt) run.count('grants after a wait')
    if (previous?.member.state === 'killed' && previous.endedAt >= previous.member.endedAt)
      run.count('locks taken over from a killed holder')
    if (holders.some((other) => !conflict(request, other))) run.count('locks shared')
    if (holders.some(({ member }) => member.lineage !== request.member.lineage)) run.count('grants in two lineages at once')
  }

  /** Checks a client that believes that it holds a lock in a steady group. */
  #checkHolder(request: AskedLock, grant: Grant): void {
    const run = this.#run
    const { member, name } = request
    if (!run.interruptions.isSteadyFor(run.interruptions.slackMs)) return
    if (member.mergedAt > grant.at) run.violate('merges-fence', `${textOf(request)} has outlived the end of its lineage`)
    if (!member.handle.holders(name).value.some(({ token }) => token === grant.token))
      run.violate('holders-tell-the-truth', `${textOf(request)} holds the lock, but its node does not list it`)
    if (!run.interruptions.hasForkedSince(grant.at)) return
    const ancestors = new Set<string | undefined>()
    for (let lineage = member.lineage; lineage !== undefined; lineage = this.#lineages.get(lineage)?.parent) ancestors.add(lineage)
    for (const other of this.#requests) {
      if (other.grant === undefined || other.name !== name || ancestors.has(other.grant.lineage)) continue
      if (other.grant.token > grant.token && !run.interruptions.mayHaveLost(other.grant.at))
        run.violate('merges-fence', `${textOf(request)} keeps the token ${grant.token}, although ${textOf(other)} had ${other.grant.token}`)
    }
  }

  /** Checks the holders that a member of a steady group lists. */
  #checkListed(reader: Member, name: string): void {
    const run = this.#run
    const { interruptions } = run
    const holders = reader.handle.holders(name).value
    if (holders.length > 1 && holders.some(({ mode }) => mode === 'exclusive'))
      run.violate('holders-tell-the-truth', `${reader.name} lists these holders of ${name}: ${JSON.stringify(holders)}`)
    for (const { token } of holders) {
      const request = this.#requests.findLast(({ grant }) => grant?.token === token)
      if (request === undefined || request.endedAt === Infinity) continue
      if (request.member.isLeaseOverdue) run.violate('leases-end', `${textOf(request)} is still listed, although its process has ended`)
      const isOverdue = interruptions.isSteadySince(request.endedAt) && request.member.isRunning && !request.member.mayLoseLease
      if (
        isOverdue
          ? interruptions.isOverdue(request.endedAt, 0)
          : interruptions.isLeaseOverdue(request.endedAt) && interruptions.hasOnlyLiveLeases
      )
        run.violate(
          'holders-tell-the-truth',
          `${textOf(request)} has ended ${Math.round(run.now - request.endedAt)} ms ago, but is still listed`,
        )
    }
  }
}

function conflict(a: AskedLock, b: AskedLock): boolean {
  return a.name === b.name && (a.mode === 'exclusive' || b.mode === 'exclusive')
}

function textOf({ member, name, mode, requestedAt }: AskedLock): string {
  return `the ${mode} request for ${name} that ${member.name} made at ${(requestedAt / 1000).toFixed(3)}`
}
