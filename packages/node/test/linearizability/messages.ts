/** Each member serves a Map, a group of registers, and accounts in a database. */
export const SUBJECTS = ['map', 'registers', 'accounts'] as const
export const JOBS = 20_000
export type Subject = (typeof SUBJECTS)[number]

/** A call to one key. The value 0 means that the key is absent. */
export interface Request {
  readonly subject: Subject
  readonly key: string
  /** The reads return the value, and `swap` the previous one. `cas` returns 1 if the value was `expected` and has been replaced, otherwise 0. */
  readonly kind: 'read' | 'weak-read' | 'swap' | 'cas'
  readonly expected: number
  readonly value: number
}

export type Outcome = { readonly result: number } | { readonly error: string }

/** The argument of a member's process. */
export interface MemberOptions {
  readonly directory: string
  readonly listen: string
  readonly bootstrap: readonly string[]
  readonly size: number
  /** A `replica` serves clients, and makes no calls itself. */
  readonly role: 'member' | 'replica' | 'client' | 'client without copies'
  readonly sizing: { readonly quorum: number } | { readonly replicas: number }
}

export type MemberMessage =
  | { readonly type: 'started' }
  | { readonly type: 'ready' }
  /** Sent once, when this member first sees all members vote in all subjects. */
  | { readonly type: 'formed' }
  | { readonly type: 'reply'; readonly id: number; readonly outcome: Outcome }
  | { readonly type: 'leads'; readonly subject: Subject; readonly term: number }
