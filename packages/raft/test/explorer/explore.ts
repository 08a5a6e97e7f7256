import { seededPrng } from '@mosaik/core'
import type { Prng } from '@mosaik/core'
import { awaitsOperator, problemOfConflict } from './kept-commands.ts'
import type { MemberSetup } from './setup.ts'
import { shortOf } from './story.ts'
import { Broken, Physics, textOf } from './world.ts'
import type { Action, World } from './world.ts'

/** Number of ticks after the last fault within which the world must become stable. */
const PATIENCE = 400
/** Maximum number of messages that may trigger each other without a tick. */
const MAX_MESSAGES = 2_000
/** Maximum number of unexplored branches. Beyond it, some are dropped at random. */
const MAX_WAITING = 300_000

export interface Scene {
  readonly name: string
  readonly members: readonly MemberSetup[]
  /** The actions before the exploration, each optionally followed by a number of undisturbed ticks. */
  readonly before: readonly (readonly [Action, number?])[]
  readonly faults: readonly (Action['type'] | 'gone')[]
  /** Commands that may be proposed on a path, besides those of `before`. */
  readonly commands: number
}

export interface Limits {
  /** Maximum number of faults and reorderings on one path. */
  readonly faults: number
  readonly states: number
  readonly seed: string
  /** Ends the exploration early, as `states` does, once it returns true. */
  readonly isLate?: () => boolean
}

export interface Finding {
  readonly problem: string
  /** All actions from the start of the scene. */
  readonly trace: readonly Action[]
}

export interface Result {
  readonly states: number
  readonly lines: number
  readonly locals: number
  readonly steps: number
  readonly replayed: number
  /** All paths with up to this many faults were explored. */
  readonly complete: number
  readonly finding: Finding | undefined
}

interface Branch {
  readonly world: World
  readonly parent: Branch | undefined
  /** Number of steps since the parent branch's world. */
  readonly steps: number
  readonly action: Action | undefined
}

/**
 * Explores a scene with an increasing number of faults. Without further faults, a path continues until the world is
 * stable or reaches a known state. At each state on it, a branch starts for every fault that is possible there.
 */
export class Explorer {
  readonly physics: Physics
  readonly #scene: Scene
  readonly #limits: Limits
  readonly #prng: Prng
  readonly #seen = new Set<number>()
  #waiting: Branch[] = []
  #dropped = 0
  #lines = 0

  constructor(scene: Scene, limits: Limits) {
    this.physics = new Physics(scene.members)
    this.#scene = scene
    this.#limits = limits
    this.#prng = seededPrng(`${scene.name} ${limits.seed}`)
  }

  run(): Result {
    let complete = -1
    let finding: Finding | undefined
    let branches: Branch[] = [{ world: this.#begin(), parent: undefined, steps: 0, action: undefined }]
    for (let faults = 0; faults <= this.#limits.faults && branches.length > 0; faults++) {
      const isWhole = this.#dropped === 0 && complete === faults - 1
      this.#waiting = []
      this.#dropped = 0
      for (const branch of shuffled(branches, this.#prng)) {
        if (this.#isExhausted) break
        finding = this.#follow(branch, faults === this.#limits.faults)
        if (finding !== undefined) break
      }
      if (finding !== undefined || this.#isExhausted) break
      if (isWhole) complete = faults
      branches = this.#waiting
    }
    const { automata } = this.physics
    return { states: this.#seen.size, lines: this.#lines, locals: automata.size, ...automata.counts, complete, finding }
  }

  get #isExhausted(): boolean {
    return this.#seen.size >= this.#limits.states || this.#limits.isLate?.() === true
  }

  #begin(): World {
    let world = this.physics.nothing
    for (const action of this.#prelude()) world = this.physics.act(world, action)
    return world
  }

  /** Returns all actions before the exploration, including the undisturbed steps. */
  #prelude(): Action[] {
    const { physics } = this
    const actions: Action[] = []
    let world = physics.nothing
    const happen = (action: Action): void => {
      actions.push(action)
      world = physics.act(world, action)
    }
    for (const [action, ticks] of this.#scene.before) {
      happen(action)
      if (ticks === undefined) continue
      for (let passed = 0; passed < ticks;) {
        const next = physics.next(world)
        if (next.type === 'tick') passed++
        happen(next)
      }
      for (let next = physics.next(world); next.type !== 'tick'; next = physics.next(world)) happen(next)
    }
    return actions
  }

  #follow(branch: Branch, isLast: boolean): Finding | undefined {
    const { physics } = this
    let { world } = branch
    let steps = 0
    let ticks = 0
    let messages = 0
    let touched = -1
    this.#lines++
    const fail = (problem: string, last?: Action): Finding => ({ problem, trace: this.#traceOf(branch, steps, last) })
    const own = new Set<number>()
    if (branch.action !== undefined) {
      try {
        world = physics.act(world, branch.action)
      } catch (error) {
        if (error instanceof Broken) return fail(error.message)
        throw error
      }
    }
    const start: Branch = { ...branch, world }
    for (;;) {
      const action = physics.next(world)
      const key = physics.keyOf(world)
      if (this.#seen.has(key)) {
        if (!own.has(key)) return undefined
        if (action.type === 'tick') return this.#judged(world, fail)
      } else {
        this.#seen.add(key)
        own.add(key)
        if (!isLast) for (const fault of this.#faults(world, touched)) this.#wait({ world, parent: start, steps, action: fault })
      }
      if (messages > MAX_MESSAGES) return fail(`more than ${MAX_MESSAGES} messages within a tick: ${statusOf(physics, world)}`)
      if (ticks > PATIENCE) return fail(`after ${PATIENCE} ticks not at rest: ${statusOf(physics, world)}`)
      try {
        const before = world
        world = physics.act(world, action)
        touched = touchedBy(before, world, action)
      } catch (error) {
        if (error instanceof Broken) return fail(error.message, action)
        throw error
      }
      messages = action.type === 'tick' ? 0 : messages + 1
      if (action.type === 'tick') ticks++
      steps++
    }
  }

  #judged(world: World, fail: (problem: string) => Finding): Finding | undefined {
    const problem = problemOf(this.physics, world)
    return problem === undefined ? undefined : fail(`${problem}: ${statusOf(this.physics, world)}`)
  }

  #wait(branch: Branch): void {
    if (this.#waiting.length < MAX_WAITING) return void this.#waiting.push(branch)
    this.#dropped++
    const at = Math.floor(this.#prng.float() * (MAX_WAITING + this.#dropped))
    if (at < MAX_WAITING) this.#waiting[at] = branch
  }

  /**
   * Returns the faults that are possible in this state. A member's faults are tried only right after something has
   * happened to it, since otherwise an earlier state has covered them.
   */
  #faults(world: World, touched: number): Action[] {
    const { size, automata } = this.physics
    const { faults, commands } = this.#scene
    const actions: Action[] = []
    const may = (type: Scene['faults'][number]): boolean => faults.includes(type)
    const isCalm = this.physics.next(world).type === 'tick'
    for (let place = 0; place < size; place++) {
      const { view } = world.locals[place] as World['locals'][number]
      if (!view.isUp || (touched & (1 << place)) === 0) continue
      const { isDurable } = automata.setups[place] as MemberSetup
      if (may('crash')) {
        for (const ticks of [1, 20]) {
          actions.push({ type: 'crash', place, ticks, isWiped: false, isLost: false })
          if (world.queues.some((queue, pair) => queue.length > 0 && Math.floor(pair / size) === place))
            actions.push({ type: 'crash', place, ticks, isWiped: false, isLost: true })
        }
      }
      if (may('gone') && isCalm && !isDurable && world.downs.every((ticks) => ticks !== Infinity))
        actions.push({ type: 'crash', place, ticks: Infinity, isWiped: false, isLost: false })
      if (may('propose') && isCalm && world.proposed < this.#commands + commands) actions.push({ type: 'propose', place })
      if (may('recover') && isCalm && view.leader === undefined) actions.push({ type: 'recover', place })
      if (may('cut')) for (const ticks of [3, 20]) actions.push({ type: 'cut', group: [place], ticks })
      if (may('leave')) actions.push({ type: 'leave', place, ticks: 20 })
      if (may('stall') && isDurable && world.stalls[place] === 0) actions.push({ type: 'stall', place, ticks: 3 })
      if (may('sleep') && isCalm && world.sleeps[place] === 0) actions.push({ type: 'sleep', place, ticks: 6 })
    }
    if (may('hold')) this.#holds(world, actions)
    if (may('overtake')) {
      world.queues.forEach((queue, pair) => {
        const isMessage = (at: number): boolean => queue[at]?.input.type === 'message'
        if (isMessage(0) && isMessage(1)) actions.push({ type: 'overtake', from: Math.floor(pair / size), to: pair % size })
      })
    }
    return actions
  }

  #holds(world: World, actions: Action[]): void {
    const { size } = this.physics
    const first = world.queues.findIndex((queue, pair) => queue.length > 0 && world.holds[pair] === 0)
    world.queues.forEach((queue, pair) => {
      if (queue.length === 0 || world.holds[pair] !== 0) return
      const [from, to] = [Math.floor(pair / size), pair % size]
      if (pair !== first) actions.push({ type: 'deliver', from, to })
      else actions.push({ type: 'hold', from, to, ticks: 1 }, { type: 'hold', from, to, ticks: 6 })
    })
  }

  get #commands(): number {
    return this.#scene.before.filter(([{ type }]) => type === 'propose').length
  }

  #traceOf(branch: Branch, steps: number, last: Action | undefined): Action[] {
    const parts: { readonly steps: number; readonly action: Action | undefined }[] = []
    for (let at: Branch | undefined = branch; at !== undefined; at = at.parent) parts.unshift(at)
    const trace = this.#prelude()
    let world = this.#begin()
    const happen = (action: Action): void => {
      trace.push(action)
      world = this.physics.act(world, action)
    }
    for (const part of parts) {
      for (let i = 0; i < part.steps; i++) happen(this.physics.next(world))
      if (part.action !== undefined) {
        if (part === parts.at(-1) && last === undefined && steps === 0) return [...trace, part.action]
        happen(part.action)
      }
    }
    for (let i = 0; i < steps; i++) happen(this.physics.next(world))
    return last === undefined ? trace : [...trace, last]
  }
}

/** Returns a bit set of the members that an action has affected, directly or through their messages. */
function touchedBy(before: World, after: World, action: Action): number {
  if (action.type === 'tick') return -1
  let bits = 0
  after.locals.forEach((local, place) => {
    if (local !== before.locals[place]) bits |= 1 << place
  })
  if (action.type === 'deliver' && bits !== 0) bits |= 1 << action.from
  return bits
}

/** Describes what is wrong with a stable world, if anything. */
function problemOf(physics: Physics, world: World): string | undefined {
  const views = world.locals.map(({ view }) => view)
  const up = views.filter(({ isUp }) => isUp)
  if (views.some(({ isUp }, place) => !isUp && world.downs[place] !== Infinity)) return 'somebody does not run'
  const hasReplicas = physics.automata.setups.every(({ replicas }) => replicas !== undefined)
  if (new Set(up.map(({ lineage }) => lineage)).size > 1) return hasReplicas ? problemOfConflict(up) : 'more than one history remains'
  const leader = views.find(({ role }) => role === 'leader')
  if (leader === undefined) return hasReplicas && awaitsOperator(views) ? undefined : 'nobody leads'
  if (up.some((view) => view.leader !== leader.leader)) return 'somebody does not know the leader'
  if (up.some(({ applied }) => applied.join(' ') !== leader.applied.join(' '))) return 'states differ'
  if (up.some(({ isWaiting }) => isWaiting)) return 'a command is never answered'
  for (let number = 0; number < world.proposed; number++) {
    const times = leader.applied.filter((text) => text === textOf(number)).length
    const isMissing = times === 0 && (world.acknowledged & ~world.excused & ~(world.told & ~world.owed) & (1 << number)) !== 0
    if (isMissing) return `the acknowledged command ${textOf(number)} is lost`
    if (times > 1) return `${textOf(number)} was applied ${times} times`
  }
  return undefined
}

function statusOf(physics: Physics, world: World): string {
  return world.locals.map(({ view }, place) => `${physics.automata.setups[place]?.name}${shortOf(view)}`).join('; ')
}

function shuffled<T>(list: readonly T[], prng: Prng): T[] {
  const copy = [...list]
  for (let i = copy.length - 1; i > 0; i--) {
    const j = Math.floor(prng.float() * (i + 1))
    ;[copy[i], copy[j]] = [copy[j] as T, copy[i] as T]
  }
  return copy
}
