import { type MapEvent, MosaikError, type Version } from '@mosaik/node'
import { versionText } from '../../operations/oracle/calls.ts'
import type { ExpiryFeature } from './expiry.ts'
import type { MapMember, MapRun, ShownMap, MapStep } from './rules.ts'

/** The ranges of the readers that stop and continue. */
const PREFIXES = ['reg/', 'lease/'] as const

/** A reader that watches one range for a while, and then continues from its version on any member. */
interface Traveller {
  readonly prefix: string
  shown: ShownMap
  since: Version | undefined
  member: MapMember | undefined
  stop: AbortController
  /** Virtual time of the last event, and the time at which the reader moves on. */
  sawAt: number
  movesAt: number
}

/** Watches the whole Map on every member, and checks that all watches tell the same story without gaps. */
export class MapWatches {
  readonly #run: MapRun
  readonly #expiry: ExpiryFeature
  readonly #onStep: (step: MapStep) => void
  readonly #shown = new Map<MapMember, ShownMap>()
  /** The state at each version that a member has reported. */
  readonly #states = new Map<string, ShownMap>()
  /** For each member, the virtual time of the last reset of its watch. */
  readonly #resetAt = new Map<MapMember, number>()
  readonly #travellers: readonly Traveller[]
  /** Checks that wait until the watches of the whole Map have caught up. */
  #deferred: (() => void)[] = []
  #checks = 0

  constructor(run: MapRun, onStep: (step: MapStep) => void, expiry: ExpiryFeature) {
    this.#run = run
    this.#expiry = expiry
    this.#onStep = onStep
    this.#travellers = PREFIXES.map((prefix) => {
      return { prefix, shown: new Map(), since: undefined, member: undefined, stop: new AbortController(), sawAt: 0, movesAt: 0 }
    })
  }

  start(member: MapMember): void {
    member.spawn(async () => {
      // A member that restarts applies its stored log again. Those writes are no news, so the watch begins after them.
      await member.handle.when.online().catch((error: unknown) => MosaikError.is(error, 'ERR_CLOSED') || Promise.reject(error))
      if (!member.isRunning) return
      for await (const event of member.handle.watch()) if (member.state !== 'killed') this.#onEvent(member, event)
    })
  }

  check(members: readonly MapMember[]): void {
    for (const check of this.#deferred.splice(0)) check()
    const awake = members.filter((member) => this.#shown.has(member) && !member.hasStoodStill)
    const member = awake[this.#checks++ % awake.length]
    if (member === undefined) return
    const shown = this.#shown.get(member) as ShownMap
    // A watch keeps an expired entry until the leader removes it, whereas a read may hide it before.
    const state = new Map([...[...shown].filter(([key, value]) => this.#expiry.mayHide(key, value)), ...member.handle.snapshot()])
    this.#compare(member, 'its watch', shown, state, '')
    for (const traveller of this.#travellers) {
      const { since, stop, sawAt } = traveller
      // A reader that has come from another member shows nothing until the watched member has reached the reader's version.
      const isAhead = since?.lineage === member.lineage && (since?.index ?? 0) > member.handle.group.position.value.index
      if (traveller.member === member && !stop.signal.aborted && member.isServed && !isAhead && this.#run.now > sawAt + 1_000)
        this.#compare(member, `a watch of ${traveller.prefix}`, traveller.shown, state, traveller.prefix)
      if (this.#run.now >= traveller.movesAt) this.#move(traveller, awake)
    }
  }

  #onEvent(member: MapMember, event: MapEvent<string, number>): void {
    const before = this.#shown.get(member) ?? new Map<string, number>()
    const after = this.#apply(member, before, event)
    const version = versionText(event.version)
    const known = this.#states.get(version)
    this.#run.detail?.(
      `${member.name} sees ${event.type} ${version}: ${event.entries.map(({ key, value }) => `${key}=${value}`).join(' ')}`,
    )
    if (event.type === 'reset') this.#resetAt.set(member, this.#run.now)
    else if (!this.#shown.has(member)) this.#run.violate('watches-tell-all', `the watch of ${member.name} does not begin with a reset`)
    // Just before a merge, a member that is offline may show writes that its lineage never committed.
    if (member.handle.isOnline) {
      if (known === undefined) this.#states.set(version, after)
      else this.#compare(member, `its watch at ${version}`, after, known, '')
    }
    this.#shown.set(member, after)
    this.#onStep({ ...event, member, before, after, isNews: known === undefined })
  }

  /** Stops a reader, or lets one that has stopped continue. */
  #move(traveller: Traveller, members: readonly MapMember[]): void {
    const run = this.#run
    traveller.movesAt = run.now + run.draw.around(2_000)
    if (traveller.member !== undefined && !traveller.stop.signal.aborted) return traveller.stop.abort()
    const { prefix, since, member: previous } = traveller
    const member = previous !== undefined && members.includes(previous) && run.draw.chance(0.5) ? previous : run.draw.pick(members)
    const mustContinue = member === previous && since?.lineage === member.lineage && (this.#resetAt.get(member) as number) < traveller.sawAt
    const [{ signal }, beganAt] = [(traveller.stop = new AbortController()), run.now]
    if (member !== previous) traveller.sawAt = -Infinity
    traveller.member = member
    member.spawn(async () => {
      let isFirst = since !== undefined
      try {
        for await (const event of member.handle.watch({ prefix, signal, ...(since && { since }) })) {
          if (signal.aborted) return
          if (isFirst) run.count(event.type === 'reset' ? 'watches reset' : 'watches continued')
          if (isFirst && mustContinue && event.type === 'reset' && run.now === beganAt)
            run.violate('watches-tell-all', `${member.name} has the writes after ${versionText(since as Version)}, but yields a reset`)
          isFirst = false
          this.#onTravellerEvent(traveller, member, event)
        }
      } catch (error) {
        if (error !== signal.reason) throw error
      }
    })
  }

  #onTravellerEvent(traveller: Traveller, member: MapMember, event: MapEvent<string, number>): void {
    const shown = this.#apply(member, traveller.shown, event)
    Object.assign(traveller, { shown, since: event.version, sawAt: this.#run.now })
    if (!member.handle.isOnline) return
    this.#deferred.push(() => {
      const [version, { prefix }] = [versionText(event.version), traveller]
      const known = this.#states.get(version)
      if (known !== undefined) this.#compare(member, `a watch of ${prefix} at ${version}`, shown, known, prefix)
    })
  }

  /** Returns the state after an event, and checks that the event continues from the state before it. */
  #apply(member: MapMember, before: ShownMap, { type, entries, version }: MapEvent<string, number>): ShownMap {
    const after = new Map(type === 'reset' ? [] : before)
    for (const { key, value, previous } of entries) {
      if (previous !== after.get(key) || (type === 'expire' && value !== undefined)) {
        const change = `${type} of ${key} from ${previous} to ${value} at ${versionText(version)}`
        this.#run.violate('watches-tell-all', `a watch on ${member.name} has ${after.get(key)}, and then yields the ${change}`)
      }
      if (value === undefined) after.delete(key)
      else after.set(key, value)
    }
    return after
  }

  #compare(member: MapMember, what: string, shown: ShownMap, state: ShownMap, prefix: string): void {
    const report = (key: string): void =>
      this.#run.violate('watches-tell-all', `on ${member.name}, ${what} shows ${key} as ${shown.get(key)}, not ${state.get(key)}`)
    let size = 0
    for (const [key, value] of state) {
      if (!key.startsWith(prefix)) continue
      if (shown.get(key) !== value) return report(key)
      size++
    }
    if (size < shown.size) report([...shown.keys()].find((key) => !key.startsWith(prefix) || !state.has(key)) as string)
  }
}
