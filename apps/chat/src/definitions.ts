import { MosaikError } from '@mosaik/core'
import { defineMap, defineVec } from '@mosaik/node'
import type { ConsensusOptions, Definition, MapReader, MapWriter, PeerId, VecReader, VecWriter } from '@mosaik/node'

/** Maximum number of messages kept in the room's chat history. People who join later receive these messages. */
export const KEPT_MESSAGES = 1_000

export interface ChatMessage {
  /** Unique id. It stays the same if a message is delivered more than once. */
  readonly id: string
  readonly from: PeerId
  readonly name: string
  readonly text: string
  /** Time of sending, in ms since the epoch on the sender's clock. */
  readonly at: number
}

/**
 * Returns whether a value has the shape of a chat message. The check is needed because other members may run a
 * different program.
 */
export function isMessage(value: unknown): value is ChatMessage {
  const { id, from, name, text, at } = (value ?? {}) as Partial<Record<keyof ChatMessage, unknown>>
  return [id, from, name, text].every((part) => typeof part === 'string') && typeof at === 'number'
}

/**
 * Returns the members' names by peer id. Entries of another shape, which a different program may have written, are left
 * out.
 */
export function listPeople(people: People): ReadonlyMap<PeerId, string> {
  return new Map(Array.from(people.snapshot()).filter((entry) => entry.every((part: unknown) => typeof part === 'string')))
}

/** Awaits a write. Returns false if the write failed but a retry may succeed. Throws on any other failure. */
export async function mayFail(write: Promise<unknown>): Promise<boolean> {
  try {
    await write
    return true
  } catch (error) {
    if (['ERR_OFFLINE', 'ERR_UNKNOWN', 'ERR_SUPERSEDED'].some((code) => MosaikError.is(error, code as 'ERR_OFFLINE'))) return false
    throw error
  }
}

/** Delay before a failed write is repeated, ms. */
export const TRY_AGAIN_MS = 500

export type People = MapWriter<PeerId, string>
export type Messages = VecWriter<ChatMessage>

export interface Definitions {
  /** The member list. Each entry is leased, so it ends with its member. */
  readonly present: Definition<MapReader<PeerId, string>, People>
  readonly messages: Definition<VecReader<ChatMessage>, Messages>
}

/**
 * Raft timing for a room. An unresponsive member is detected after 2 s. If the group then has no majority, the
 * remaining members wait another 5 s and continue on their own, in a new (child) lineage.
 */
const CONSENSUS: ConsensusOptions = {
  preset: 'fast',
  heartbeatInterval: 200,
  electionTimeout: '1s',
  electionJitter: 250,
  bootstrapDelay: '2s',
  memberGrace: '5s',
  recoveryTimeout: '5s',
}

/** Returns a room's collections. The room's name is their secret, so only nodes that know the name can join. */
export function definitionsOf(room: string): Definitions {
  // Both sides of a partition keep chatting, and their messages merge later.
  const options = { version: 1, secret: `mosaik-chat/${room}`, consensus: CONSENSUS, quorum: 1 }
  return {
    present: defineMap<PeerId, string>('chat.present', undefined, options),
    messages: defineVec<ChatMessage>('chat.messages', undefined, options),
  }
}
