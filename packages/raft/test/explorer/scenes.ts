import type { Scene } from './explore.ts'
import type { MemberSetup } from './setup.ts'

const NAMES = 'abcde'
/** Limits under which snapshots are very frequent, and replace all but one entry. */
const SHORT = { snapshotEntries: 3, tailEntries: 1 }

/** Creates one member per letter: `D` is durable, `m` in memory, and `o` an observer in memory. */
function members(kinds: string, limits: MemberSetup['limits'] = {}): MemberSetup[] {
  return kinds.split('').map((kind, place) => ({
    name: NAMES[place] as string,
    place,
    isDurable: kind === 'D',
    isObserver: kind === 'o',
    limits,
  }))
}

/** Creates one member on disk per number, which is its `replicas`. */
function replicas(counts: readonly number[], limits: MemberSetup['limits'] = {}): MemberSetup[] {
  return members('D'.repeat(counts.length), limits).map((member, place) => ({ ...member, replicas: counts[place] as number }))
}

const tick = { type: 'tick' } as const
const deliver = (from: number, to: number) => ({ type: 'deliver', from, to }) as const
const propose = (place: number) => ({ type: 'propose', place }) as const
const recover = (place: number) => ({ type: 'recover', place }) as const
const cut = (group: readonly number[], ticks: number, others?: readonly number[]) =>
  ({ type: 'cut', group, ticks, ...(others && { others }) }) as const
const crash = (place: number, ticks: number) => ({ type: 'crash', place, ticks, isWiped: false, isLost: false }) as const

const FAULTS = ['crash', 'cut', 'hold', 'overtake', 'propose', 'leave', 'stall', 'sleep', 'gone'] as const

export const SCENES: readonly Scene[] = [
  { name: 'one history, durable', members: members('DDD'), before: [[tick, 15], [propose(0), 4]], faults: FAULTS, commands: 1 },
  { name: 'one history, in memory', members: members('mmm'), before: [[tick, 15], [propose(0), 4]], faults: FAULTS, commands: 1 },
  { name: 'one history, mixed', members: members('Dmm'), before: [[tick, 15], [propose(0), 4]], faults: FAULTS, commands: 1 },
  {
    name: 'server and client',
    members: members('Dm', SHORT),
    before: [[tick, 12], [propose(0), 4], [propose(0), 8]],
    faults: FAULTS,
    commands: 0,
  },
  {
    name: 'clients start before their server',
    members: members('Dmm', SHORT),
    before: [[tick, 20], [propose(0), 4], [propose(0), 4], [crash(0, 16), 0], [crash(1, 1), 0], [crash(2, 1), 0]],
    faults: FAULTS,
    commands: 0,
  },
  {
    name: 'both clients of a server are killed',
    members: members('Dmm'),
    before: [[tick, 20], [propose(0), 4], [crash(1, Infinity), 0], [crash(2, Infinity), 0]],
    faults: ['crash', 'hold', 'stall'],
    commands: 0,
  },
  {
    name: 'three servers restart beside a newcomer',
    members: members('DDDm', SHORT),
    before: [[cut([3], 20), 15], [propose(0), 4], [crash(0, 12), 0], [crash(1, 16), 0], [crash(2, 20), 0]],
    faults: ['crash', 'hold', 'cut'],
    commands: 0,
  },
  {
    name: 'a parent, its child, and a moment without a network',
    members: members('mmmmm', SHORT),
    before: [[tick, 25], [propose(0), 4], [cut([3, 4], 45), 40], [propose(0), 1], [propose(3), 1], [cut([0], 8), 0], [cut([1], 8), 0], [cut([2], 8), 0], [cut([3], 8), 0]],
    faults: ['crash', 'hold', 'cut'],
    commands: 0,
  },
  {
    name: 'a parent comes back one by one beside its child',
    members: members('mmmmm', SHORT),
    before: [[tick, 25], [propose(0), 4], [cut([3, 4], 45), 40], [propose(0), 1], [cut([0], 3), 0], [cut([1], 4), 0], [cut([2], 5), 0]],
    faults: ['crash', 'hold', 'cut'],
    commands: 0,
  },
  {
    name: 'a history grows after the first word',
    members: members('mm'),
    before: [[cut([0], 14), 13], [tick], [deliver(0, 1)], [deliver(1, 0)], [deliver(0, 1)], [deliver(1, 0)], [deliver(0, 1)], [deliver(1, 0)], [cut([0], 6), 0], [propose(0), 1]],
    faults: FAULTS,
    commands: 0,
  },
  {
    name: 'one of two servers leaves',
    members: members('DD'),
    before: [[tick, 15], [propose(0), 4], [{ type: 'stall', place: 0, ticks: 6 }, 0], [{ type: 'leave', place: 1, ticks: 20 }, 0]],
    faults: ['crash'],
    commands: 0,
  },
  {
    name: 'three histories meet',
    members: members('DDD'),
    before: [[cut([0], 14), 0], [cut([1], 14), 8], [propose(0), 1], [propose(1), 1], [propose(2), 0]],
    faults: FAULTS,
    commands: 1,
  },
  {
    name: 'three histories with short logs meet',
    members: members('Dmm', SHORT),
    before: [[cut([0], 20), 0], [cut([1], 20), 8], [propose(0), 1], [propose(1), 4], [propose(2), 0]],
    faults: FAULTS,
    commands: 1,
  },
  {
    name: 'a server and a laptop',
    members: members('Dm', SHORT),
    before: [[cut([0], 20), 8], [propose(0), 1], [propose(1), 1], [propose(1), 6]],
    faults: FAULTS,
    commands: 0,
  },
  {
    name: 'a parent, its child and a stranger',
    members: members('mmmm'),
    before: [[cut([3], 60), 15], [propose(0), 2], [cut([2], 43), 24], [propose(2), 1], [propose(2), 1], [propose(3), 1], [propose(3), 1]],
    faults: ['crash', 'hold', 'cut'],
    commands: 0,
  },
  {
    name: 'leaders that cannot reach each other',
    members: members('mmm'),
    before: [[cut([0], 14, [2]), 0], [cut([0], Infinity, [1]), 12], [propose(0), 1], [propose(1), 1]],
    faults: ['crash', 'hold', 'cut'],
    commands: 0,
  },
  {
    name: 'replicas: two directories start together',
    members: replicas([1, 1]),
    before: [[cut([0], 7), 5], [propose(0), 1]],
    faults: ['crash', 'cut', 'hold', 'stall', 'propose'],
    commands: 1,
  },
  {
    name: 'replicas: a voter returns with a command that a recovery lacks',
    members: replicas([2, 2, 2]),
    before: [[crash(2, 10), 7], [propose(0), 1], [cut([0], 13), 0], [propose(0), 9], [recover(1), 2], [propose(1), 0]],
    faults: ['crash'],
    commands: 0,
  },
  {
    name: 'replicas: an empty group meets a survivor',
    members: replicas([1, 2, 2], SHORT),
    before: [[cut([0], 11), 7], [propose(1), 1], [crash(2, Infinity), 2]],
    faults: ['crash', 'propose', 'recover'],
    commands: 1,
  },
  {
    name: 'replicas: one of two returns during a recovery',
    members: replicas([2, 2, 2], SHORT),
    before: [[crash(2, 14), 10], [propose(0), 1], [crash(0, 14), 10], [recover(1), 0]],
    faults: [...FAULTS, 'recover'],
    commands: 1,
  },
  {
    name: 'replicas: two of three return after a recovery',
    members: replicas([3, 3, 3, 3]),
    before: [[crash(3, 18), 12], [propose(0), 2], [crash(0, 16), 0], [crash(1, 16), 10], [recover(2), 0]],
    faults: [...FAULTS, 'recover'],
    commands: 1,
  },
  {
    name: 'replicas: a partition heals after a recovery',
    members: replicas([3, 3, 3, 3], SHORT),
    before: [[crash(3, 18), 12], [propose(0), 2], [cut([2, 3], 16), 10], [recover(2), 4], [propose(2), 0]],
    faults: [...FAULTS, 'recover'],
    commands: 1,
  },
] // prettier-ignore

export function sceneOf(name: string): Scene {
  const scene = SCENES.find((each) => each.name === name)
  if (scene === undefined) throw new Error(`no scene is called ${name}`)
  return scene
}
