import { Log } from '../../src/logic/log.ts'
import { EffectCollector } from '../../src/logic/effect-collector.ts'
import { Peer } from '../../src/logic/peer.ts'
import { Progress } from '../../src/logic/replication/progress.ts'
import type { State } from '../../src/logic/state.ts'
import type { Member } from './member.ts'
import { TICK } from './setup.ts'

/** Times more than this many ticks away count as equally distant, because no timeout is longer. */
const FAR = 12
const FARTHER: Readonly<Record<string, number>> = { since: 20, at: 20, leaderlessSince: 34, bridgedAt: 130 }

/** Matches the names of the core's fields that hold a point in time. */
const IS_MOMENT = /(^a|A)t$|(^s|S)ince$|^until$|^closing$/

/** Fields that do not affect behaviour, or are covered by other fields. */
const SKIPPED = new Set([
  'options',
  'prng',
  'out',
  'now',
  'uptime',
  'ignored',
  'heard',
  'pinnedFor',
  'lastWrite',
  'storedAt',
  'writeMs',
  'leaderCommit',
  'applyLag',
  'writes',
  'mustSendHello',
  'mustReplicate',
  'halted',
])

/** Caches the text of immutable objects. */
const known = new WeakMap<object, string>()
const FROZEN = new Set(['introduction', 'lineage', 'snapshot', 'configuration', 'installing', 'id'])

/**
 * Returns a text that two members share exactly if they behave the same from now on. Times are relative, and writes are
 * numbered from the latest. Two private fields of `Progress` (the time and backoff of a probe) are not visible, so a
 * trace that is found is replayed to confirm it.
 */
export function textOfMember(member: Member): string {
  const {
    core,
    disk,
    lives,
    births,
    incarnation,
    machine,
    calls,
    handing,
    called,
    drawn,
    drawnIds,
    wanted,
    successor,
    isStalled,
    held,
    writes,
    storedWrite,
  } = member
  const place = `${lives} ${births} ${drawn} ${drawnIds} ${called}`
  if (core === undefined) return `down ${place} ${disk === undefined ? '' : frozen(disk)}`
  const { state } = core
  const unwritten = writes.length === 0 && held.length === 0 ? '' : `${JSON.stringify(writes)}${JSON.stringify(held)}${storedWrite}`
  const waiting = [...calls, ...handing].map(({ session, number }) => `${session}/${number}`)
  const waits = waiting.length === 0 ? '' : `${waiting.join(' ')} ${near(member.triedAt - state.now)}`
  const machineText = machine.keys.join(' ')
  const snapshots = [...member.snapshots.keys()].join(' ')
  const written = state.writes.map(({ write, last }) => `${state.lastWrite - write}:${last}`).join(' ')
  return [
    place, incarnation, machineText, snapshots, waits, wanted === undefined ? '' : frozen(wanted), successor === undefined ? '' : frozen(successor), isStalled, unwritten, written,
    disk === undefined ? '' : storeText(member), textOfState(state),
  ].join('|') // prettier-ignore
}

/** Returns the facts about a store that do not follow from the core's state. */
function storeText({ disk, core }: Member): string {
  if (disk === undefined || core === undefined) return ''
  const { hardState, first, entries } = disk
  return `${hardState.term} ${hardState.vote?.peerId} ${hardState.commit} ${first} ${entries.length} ${entries.at(-1)?.term} ${disk.snapshot?.meta.index} ${disk.ended.map(({ id }) => id).join(' ')}`
}

function textOfState(state: Readonly<State>): string {
  let text = `${near(state.now)};`
  for (const [name, value] of Object.entries(state)) {
    if (SKIPPED.has(name) || value === undefined) continue
    if (name === 'bootstrap' && state.log.lastIndex > 0) continue
    text += `${name}:${textOf(name, value, state.now)};`
  }
  return text
}

function textOf(name: string, value: unknown, now: number): string {
  if (name === 'left') return '' // a vacancy outlasts every scene
  if (name === 'headcounts') return [...(value as State['headcounts']).keys()].sort((a, b) => a - b).join(' ') // and so does each of these
  if (typeof value === 'number') return String(IS_MOMENT.test(name) ? near(value - now, FARTHER[name]) : value)
  if (typeof value !== 'object' || value === null) return String(value)
  if (FROZEN.has(name)) return frozen(value)
  if (value instanceof Log) return textOfLog(value)
  if (value instanceof EffectCollector) return ''
  if (value instanceof Map) {
    const parts = [...value].map(([key, each]) => `${key}=${textOf('', each, now)}`)
    // The order of peers decides which is asked first. The order of other maps does not matter.
    return `{${(name === 'peers' ? parts : parts.sort()).join(',')}}`
  }
  if (value instanceof Set) return `{${[...value].map(String).sort().join(',')}}`
  if (Array.isArray(value)) return `[${value.map((each) => textOf('', each, now)).join(',')}]`
  const more = value instanceof Progress ? `${value.isPaused}${value.inFlight}` : value instanceof Peer ? value.id.incarnation : ''
  return `(${more}${Object.entries(value)
    .map(([key, each]) => (each === undefined ? '' : `${key}:${textOf(key, each, now)}`))
    .join(',')})`
}

function textOfLog(log: Log): string {
  const { base, lastIndex } = log
  return `${base.index} ${base.hash} ${lastIndex} ${log.hashAt(lastIndex)}`
}

function near(ms: number, far = FAR): number {
  return Math.max(-far * TICK, Math.min(far * TICK, ms))
}

function frozen(value: object): string {
  let text = known.get(value)
  if (text === undefined) {
    text = JSON.stringify(value, (_key, each: unknown) => (each instanceof Uint8Array ? String.fromCharCode(...each) : each)) ?? ''
    known.set(value, text)
  }
  return text
}

/**
 * Returns a 53-bit hash of a text, made of two 32-bit hashes. Among a million texts, the chance of a collision is 1 in
 * 20 000.
 */
export function hashOf(text: string): number {
  let a = 0x811c9dc5
  let b = 0x9e3779b9
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i)
    a = Math.imul(a ^ code, 0x01000193)
    b = Math.imul(((b << 13) | (b >>> 19)) ^ code, 0x85ebca6b)
  }
  return (a >>> 0) * 0x200000 + ((b >>> 0) & 0x1fffff)
}
