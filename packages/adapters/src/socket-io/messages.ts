import type { PeerId } from '@mosaik/core'
import type { BroadcastFlags, Room } from 'socket.io-adapter'
import type { Payload } from '../shared/payload.ts'

/** The types up to 13 are those of Socket.IO's `ClusterAdapter`. */
export const Type = {
  Broadcast: 3,
  Join: 4,
  Leave: 5,
  Disconnect: 6,
  Fetch: 7,
  Sockets: 8,
  ServerEmit: 9,
  ServerAck: 10,
  ClientCount: 11,
  ClientAck: 12,
  Close: 13,
  /** A node's first response to each request: the adapters that will respond. */
  Responders: 100,
  /** The reason why an adapter cannot send its response. */
  Failure: 101,
} as const

/** The `uid` of an adapter whose network has yet to start, and of each part of a response but the last. */
export const ANONYMOUS = 'emitter'

/** Each type of message uses a few of these fields. */
export interface MessageData {
  readonly requestId?: string
  readonly opts?: { readonly rooms: Room[]; readonly except: Room[]; readonly flags?: BroadcastFlags | undefined }
  readonly packet?: unknown
  readonly rooms?: Room[]
  readonly close?: boolean
  readonly sockets?: unknown[]
  /** Number of sockets in all parts of a response. Only the last part has it. */
  readonly total?: number
  readonly clientCount?: number
  readonly uids?: string[]
  readonly reason?: string
}

export interface AdapterMessage {
  readonly type: number
  readonly uid: string
  readonly nsp: string
  readonly data: MessageData
}

/** What a node must know of a message even if it lacks the namespace. */
export type MessageHead = readonly [type: number, requestId: string | null]

/** `uid` identifies the sender's adapter, of which a server has one for each namespace. */
export type Frame = readonly [peer: PeerId, uid: string, payload: Payload, head: MessageHead]
