import type { PeerId } from '@mosaik/core'
import type { LineageFacts } from './lineage/lineage.ts'
import { committedCursor, type State } from './state.ts'

/** What the own lineage can say for itself. */
export function factsOf(s: State): LineageFacts | undefined {
  if (s.lineage === undefined) return undefined
  return { ...s.lineage, commands: s.log.commandsUpTo(s.commit), entries: s.commit, quorum: isLed(s) }
}

/** Whether the history has a leader and can go on: it is for others to join. */
function isLed(s: State): boolean {
  return s.leader !== undefined && s.ended === undefined
}

/** Introduces this node to a member. */
export function sendHello(s: State, to: PeerId): void {
  const { preference, durable } = s.options
  const origin = factsOf(s)
  const { last, configuration } = s.log
  const led = isLed(s)
  s.out.send(to, { type: 'hello', preference, durable, origin, last, committed: committedCursor(s), led, configuration })
}

export function sendHellos(s: State): void {
  for (const peerId of s.peers.keys()) sendHello(s, peerId)
}
