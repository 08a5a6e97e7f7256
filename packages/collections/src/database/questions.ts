import { canonical, type CanonicalValue, decodeCanonical } from '@mosaik/core'
import { scalarOptions } from '@mosaik/core/internal'
import type { SnapshotItem, SnapshotSource } from '@mosaik/raft'
import { NO_BYTES } from '../logic/structures/key-tree.ts'
import type { CollectionDescription } from '../types/collections.ts'
import type { DatabaseRuntime } from './runtime.ts'
import { databaseSource } from './machine/snapshot.ts'
import type { SlotCopies } from './slot-copies.ts'

const OPTIONS = ['version', 'capacity', 'retention', 'attempts', 'backoff'] as const

/** Selects a part of a database. docs/protocol/database.md describes the response. */
export interface Selection {
  /** Only the collections with this name. */
  readonly name?: string
  /** No entries at all. */
  readonly keys?: 'none'
}

/** A collection that a member has open, whether or not it exists. The options are those that commands need. */
export interface OpenedCollection extends Pick<CollectionDescription, 'name' | 'kind'> {
  readonly options: Pick<CollectionDescription['options'], (typeof OPTIONS)[number]>
}

export type MemberQuestion = Selection | { readonly opened: string | null }

/** Responds to a node that is not a member. */
export async function answerQuestion(host: DatabaseRuntime, replicas: SlotCopies, bytes: Uint8Array): Promise<SnapshotSource> {
  const question = decodeCanonical(bytes) as MemberQuestion
  if ('opened' in question) return sourceOf([[NO_BYTES, canonical(listOpened(replicas, question.opened) as unknown as CanonicalValue)]])
  const { name, keys } = question
  const { state } = host.root
  const slots = state.slots.existing.values().filter((slot) => name === undefined || slot.name === name)
  return databaseSource(state, slots, ({ machine }) => (keys === 'none' ? sourceOf([]) : machine.source()))
}

function listOpened(replicas: SlotCopies, only: string | null): OpenedCollection[] {
  const slots = replicas.opened().filter(({ name }) => only === null || name === only)
  return slots.map((slot) => {
    const given: CollectionDescription['options'] = replicas.of(slot)?.parts?.options ?? {}
    return { name: slot.name, kind: slot.kind, options: scalarOptions(Object.fromEntries(OPTIONS.map((name) => [name, given[name]]))) }
  })
}

/** Returns a source that ignores the key to start from, since a response is always read from its start. */
function sourceOf(items: readonly SnapshotItem[]): SnapshotSource {
  return { count: items.length, items: () => items }
}
