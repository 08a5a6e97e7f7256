import type { Message } from '../../src/logic/messages.ts'
import type { View } from './automaton.ts'
import type { Input } from './member.ts'
import type { MemberSetup } from './setup.ts'
import { Broken, Physics } from './world.ts'
import type { Action } from './world.ts'

/**
 * Replays a trace and describes it: the adversary's actions and the members' states, and with `full` every message.
 * Each line begins with the tick, and the last line gives the result.
 */
export function storyOf(members: readonly MemberSetup[], trace: readonly Action[], full = false): string[] {
  const physics = new Physics(members)
  const names = members.map(({ name }) => name)
  let world = physics.nothing
  const lines: string[] = []
  let ticks = 0
  for (const action of trace) {
    const before = world
    const queue =
      action.type === 'deliver' || action.type === 'overtake' ? world.queues[action.from * members.length + action.to] : undefined
    const words = `${ticks} ${inWords(action, queue?.[action.type === 'overtake' ? 1 : 0]?.input, names)}`
    try {
      world = physics.act(world, action)
    } catch (error) {
      if (!(error instanceof Broken)) throw error
      return [...lines, `${words}: ${error.message}`]
    }
    const changes = world.locals.flatMap(({ view }, place) => {
      const now = shortOf(view)
      return now === shortOf((before.locals[place] as { view: View }).view) ? [] : [`    ${names[place]}: ${now}`]
    })
    const isRoutine = action.type === 'tick' || action.type === 'deliver'
    if (!isRoutine || (full && action.type === 'deliver') || changes.length > 0) lines.push(words, ...changes)
    if (action.type === 'tick') ticks++
  }
  return lines
}

/** Returns a member's state as one line. */
export function shortOf({ isUp, incarnation, lineage, role, term, leader, commit, base, terms, applied }: View): string {
  if (!isUp) return 'down'
  const place = role === 'leader' ? 'leads' : leader === undefined ? role : `follows ${leader} in`
  return `/${incarnation} ${place} ${lineage?.slice(0, 4) ?? 'nothing'}, term ${term}, ${commit} of ${base + terms.length - 1} committed, [${applied.join(' ')}]`
}

function inWords(action: Action, input: Input | undefined, names: readonly string[]): string {
  if (action.type === 'deliver' || action.type === 'overtake') {
    const how = action.type === 'overtake' ? ' overtakes' : ''
    const what = input?.type === 'message' ? messageInWords(input.message) : (input?.type ?? 'nothing')
    return `${names[action.from]} → ${names[action.to]}${how}: ${what}`
  }
  const { type, ...rest } = action
  const details = Object.entries(rest).map(([key, value]: [string, unknown]) => {
    if (key === 'ticks' || typeof value === 'boolean') return `${key} ${value}`
    return `${key} ${[value]
      .flat()
      .map((place) => names[place as number])
      .join(' ')}`
  })
  return `${type} ${details.join(', ')}`
}

function messageInWords(message: Message): string {
  const { type, lineage, term, incarnation: _, ...content } = message
  const text = JSON.stringify(content, (key, value: unknown) => {
    if (key === 'configuration')
      return (value as { voters: { peerId: string; incarnation: string }[] }).voters.map((v) => `${v.peerId}/${v.incarnation}`).join(' ')
    if (value instanceof Uint8Array) return String.fromCharCode(...value)
    return typeof value === 'string' && value.length === 64 ? value.slice(0, 4) : value
  })
  return `${type} (${lineage?.slice(0, 4)}, term ${term}) ${text}`
}
