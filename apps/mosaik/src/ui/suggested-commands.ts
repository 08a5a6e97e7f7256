/** The commands that the page suggests for what it shows only in part. Users paste them into a shell. */
import { shellQuote } from '@mosaik/core/internal'
import type { CollectionState, StreamState } from '../monitor/index.ts'

const READS: Readonly<Record<string, readonly [command: string, ...action: string[]]>> = {
  map: ['map', 'get', 'KEY'],
  vec: ['vec', 'get', 'INDEX'],
  set: ['set', 'ls'],
  'priority-queue': ['queue', 'get', 'KEY'],
  'work-queue': ['jobs', 'get', 'ID'],
  locks: ['locks', 'ls'],
  topic: ['topic', 'cursors'],
}

/** Returns the command that reads a collection. `key` replaces the placeholder of a command that reads one entry. */
export function collectionCommand({ kind, name, database }: CollectionState, network: string, key?: string): string {
  const [command, action = 'get', placeholder] = READS[kind] ?? [kind]
  const operands = [name ?? 'NAME', action, ...(placeholder === undefined ? [] : [key ?? placeholder])]
  return commandLine(command, operands, database === undefined ? [] : ['--database', database.name ?? 'NAME'], network)
}

/** Returns the command that prints one entry. `opened` is the id of a job, or else the JSON of a key or index. */
export function entryCommand(collection: CollectionState, network: string, opened: string): string {
  // The command line reads such a word as a text, so it needs no quotes.
  const word = /^"((?!true\b|false\b|null\b)[a-z][\w./:-]*)"$/i.exec(opened)?.[1]
  return collectionCommand(collection, network, collection.kind === 'work-queue' ? opened : (word ?? opened))
}

export function streamCommand({ name }: StreamState, network: string): string {
  return commandLine('sub', [name ?? 'NAME'], [], network)
}

function commandLine(command: string, operands: readonly string[], flags: readonly string[], network: string): string {
  const options = network === '' ? flags : [...flags, '--network-id', network]
  const words = operands.some((word) => word.startsWith('-')) ? [...options, '--', ...operands] : [...operands, ...options]
  return ['mosaik', command, ...words].map((word) => (/^[\w./:-]+$/.test(word) ? word : shellQuote(word))).join(' ')
}
