import { defineLocks, type HeldLock, type LocksWriter, MosaikError } from '@mosaik/node'
import type { Opener } from '../../form.ts'
import type { KindWorkload } from '../harness/cluster.ts'
import type { CoordinationMember } from '../harness/member.ts'
import type { CoordinationWorld } from '../harness/run-seed.ts'
import { LOCK_NAMES, LockOracle, type AskedLock } from './oracle.ts'
import { LOCK_COUNTS, LOCK_RULES, type LocksRun } from './rules.ts'

type Member = CoordinationMember<LocksWriter>

/** Clients that compete for two locks with short holds, and for one that elects a leader. */
class LocksWorkload implements KindWorkload<LocksWriter> {
  readonly needsCopy = true
  readonly #run: LocksRun
  readonly #oracle: LockOracle

  constructor(run: LocksRun) {
    this.#run = run
    this.#oracle = new LockOracle(run)
  }

  open(open: Opener): LocksWriter {
    return open(defineLocks('locks'))
  }

  start(member: Member): void {
    const { draw } = member
    const [elected, ...contested] = LOCK_NAMES
    this.#oracle.started(member)
    if (draw.chance(0.8)) member.repeat(100, () => this.#use(member, elected, 'exclusive', 'wait', draw.pick([2_000, 15_000, 60_000])))
    for (let client = 0; client < 2; client++) {
      member.repeat(1_500, () => {
        const manner = draw.pick(['wait', 'wait', 'try', 'timeout', 'abort'] as const)
        return this.#use(member, draw.pick(contested), draw.chance(0.4) ? 'shared' : 'exclusive', manner, draw.around(800))
      })
    }
  }

  check(members: readonly Member[]): void {
    this.#oracle.check(members)
  }

  isReady(): boolean {
    return this.#oracle.hasGranted
  }

  unfinished(member: Member): string | undefined {
    const held = [...member.handle.snapshot()].find(([, holders]) => holders.length > 0)
    return held && `${member.name} lists a holder of ${held[0]}`
  }

  stateOf(handle: LocksWriter): unknown {
    return LOCK_NAMES.map((name) => handle.snapshot().get(name))
  }

  /** Acquires a lock, holds it for `holdMs` or until it is lost, and releases it. */
  async #use(member: Member, name: string, mode: AskedLock['mode'], manner: Manner, holdMs: number): Promise<void> {
    const [run, oracle] = [this.#run, this.#oracle]
    const request = oracle.requested(member, name, mode, manner !== 'try')
    const lock = await this.#acquire(request, manner)
    if (member.state === 'killed') return
    if (lock === undefined) return oracle.ended(request)
    oracle.granted(request, lock)
    for (let left = holdMs; left > 0 && run.isWorking && !lock.signal.aborted; left -= 1_000) {
      await member.sleep(Math.min(left, 1_000))
      oracle.woke(request, lock)
    }
    oracle.releasing(request)
    const releasedAt = run.now
    await lock.release()
    oracle.released(request, lock, releasedAt)
    // A second release must not free the lock of a later holder.
    if (member.draw.chance(0.1)) await member.sleep(member.draw.around(300)).then(() => lock.release())
  }

  async #acquire(request: AskedLock, manner: Manner): Promise<HeldLock | undefined> {
    const { member, name, mode } = request
    const { handle, draw } = member
    if (manner === 'try') {
      const ask = (): Promise<HeldLock | null | undefined> =>
        handle.tryAcquire(name, { mode }).catch((error: unknown) => {
          // Each interruption may start the wait of a `quorum` again.
          const { plan, interruptions } = this.#run
          if (MosaikError.is(error, 'ERR_TIMEOUT') && plan.quorum !== undefined && !interruptions.isSteadySince(request.requestedAt))
            return null
          throw error
        })
      const end = await member.call(`tryAcquire(${name}, ${mode})`, ask, true)
      if (end.type === 'returned' && end.value === undefined) this.#oracle.refused(request)
      return end.type === 'returned' ? (end.value ?? undefined) : undefined
    }
    const patienceMs = 1 + Math.round(draw.around(draw.pick([10, 500])))
    const giveUp = new AbortController()
    if (manner === 'abort') void member.sleep(patienceMs).then(() => giveUp.abort())
    try {
      return await handle.acquire(name, { mode, signal: giveUp.signal, ...(manner === 'timeout' && { timeout: patienceMs }) })
    } catch (error) {
      const isGivenUp = manner === 'timeout' ? MosaikError.is(error, 'ERR_TIMEOUT') : error === giveUp.signal.reason
      if (!isGivenUp && (member.isRunning || !MosaikError.is(error, 'ERR_CLOSED'))) throw error
      this.#run.count('requests given up')
      return undefined
    }
  }
}

/** How a client asks for a lock: without a deadline, with `tryAcquire`, with a timeout, or with a signal. */
type Manner = 'wait' | 'try' | 'timeout' | 'abort'

export const LOCKS_WORLD: CoordinationWorld<keyof typeof LOCK_RULES, (typeof LOCK_COUNTS)[number]> = {
  name: 'locks',
  rules: LOCK_RULES,
  counts: LOCK_COUNTS,
  createWorkload: (run) => new LocksWorkload(run),
}
