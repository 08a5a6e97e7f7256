import { canonical, type CanonicalValue, decodeCanonical, MosaikError } from '@mosaik/core'
import { scalarOptions } from '@mosaik/core/internal'
import type { SnapshotItem, SnapshotSource } from '@mosaik/raft'
import { failureMessage } from '../logic/invalid.ts'
import { bytesOfKeyText, tryKeyText } from '../logic/keys/key-text.ts'
import { latin1 } from '../logic/keys/latin1.ts'
import { NO_BYTES } from '../logic/structures/key-tree.ts'
import { FIRST_SECTION } from '../machine/sections.ts'
import type { CollectionDescription } from '../types/collections.ts'
import type { DatabaseHost } from './host.ts'
import { splitAddressed } from './machine/commands.ts'
import type { DatabaseMachine } from './machine/machine.ts'
import { databaseSource } from './machine/snapshot.ts'
import type { SlotReplicas } from './slot-replicas.ts'

/** A response to a list of `keys` also has a sample of the first entries, so that the command line can guess types and suggest keys. */
const SAMPLE = { entries: 100, valueBytes: 1_024 }
/** What a sample has instead of a larger value: empty text for text, and otherwise null. */
const [NO_TEXT, NO_VALUE] = [canonical(''), canonical(null)]
const TEXT_TYPE = 3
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
/** What only the command line of release 0.6 asks, since it is not a client: some keys of a Map or Set, or a write. */
type QuestionOf06 = { readonly name: string; readonly keys: readonly unknown[] } | { readonly command: Uint8Array }
type CommandResponse = { readonly index: number; readonly reply: Uint8Array } | { readonly code: `ERR_${string}`; readonly message: string }

/** Responds to a node that is not a member. */
export async function answerQuestion(host: DatabaseHost, replicas: SlotReplicas, bytes: Uint8Array): Promise<SnapshotSource> {
  const question = decodeCanonical(bytes) as MemberQuestion | QuestionOf06
  if ('command' in question) return sourceOf([[NO_BYTES, canonical(await execute(host, question.command))]])
  if ('opened' in question) return sourceOf([[NO_BYTES, canonical(listOpened(replicas, question.opened) as unknown as CanonicalValue)]])
  const { name, keys } = question
  const { state } = host.root
  const slots = state.slots.existing.values().filter((slot) => name === undefined || slot.name === name)
  return databaseSource(state, slots, ({ machine, kind }) => {
    if (keys === 'none') return sourceOf([])
    return keys !== undefined && (kind === 'map' || kind === 'set') ? withKeys(machine.source(), keys) : machine.source()
  })
}

function listOpened(replicas: SlotReplicas, only: string | null): OpenedCollection[] {
  const slots = replicas.opened().filter(({ name }) => only === null || name === only)
  return slots.map((slot) => {
    const given: CollectionDescription['options'] = replicas.of(slot)?.parts?.options ?? {}
    return { name: slot.name, kind: slot.kind, options: scalarOptions(Object.fromEntries(OPTIONS.map((name) => [name, given[name]]))) }
  })
}

async function execute(host: DatabaseHost, bytes: Uint8Array): Promise<CommandResponse> {
  const { codecs } = host.root.machine as DatabaseMachine
  try {
    // Decoding throws for a command of a later release, which would stop every member.
    const command = { ...codecs.command.decode(bytes), encoded: splitAddressed(bytes).rest }
    host.assertRoom(command)
    const { index, reply } = await host.log.execute(command)
    return { index, reply: codecs.reply.encode(reply) }
  } catch (error) {
    return { code: MosaikError.is(error) ? (error.code as `ERR_${string}`) : 'ERR_PROTOCOL', message: failureMessage(error) }
  }
}

function withKeys(source: SnapshotSource, keys: readonly unknown[]): SnapshotSource {
  const found = new Map<string, SnapshotItem>()
  for (const [key, value] of source.items()) {
    if ((key[0] as number) >= FIRST_SECTION || found.size === SAMPLE.entries) break
    found.set(latin1(key), [key, value.length <= SAMPLE.valueBytes ? value : (value[0] as number) >> 5 === TEXT_TYPE ? NO_TEXT : NO_VALUE])
  }
  for (const key of keys.flatMap((each) => tryKeyText(each as CanonicalValue) ?? []).map(bytesOfKeyText)) {
    const [item] = source.items(key)
    if (item !== undefined && Buffer.compare(item[0], key) === 0) found.set(latin1(key), item)
  }
  return sourceOf([...found.values()].sort(([a], [b]) => Buffer.compare(a, b)))
}

/** Returns a source that ignores the key to start from, since a response is always read from its start. */
function sourceOf(items: readonly SnapshotItem[]): SnapshotSource {
  return { count: items.length, items: () => items }
}
