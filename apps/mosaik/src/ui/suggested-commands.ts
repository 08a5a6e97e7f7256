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

export function collectionCommand({ kind, name, database }: CollectionState, network: string): string {
  const [command, ...action] = READS[kind] ?? [kind, 'get']
  return commandLine(command, [name ?? 'NAME', ...action], database === undefined ? [] : ['--database', database.name ?? 'NAME'], network)
}

export function streamCommand({ name }: StreamState, network: string): string {
  return commandLine('sub', [name ?? 'NAME'], [], network)
}

function commandLine(command: string, operands: readonly string[], flags: readonly string[], network: string): string {
  const options = network === '' ? flags : [...flags, '--network-id', network]
  const words = operands.some((word) => word.startsWith('-')) ? [...options, '--', ...operands] : [...operands, ...options]
  return ['mosaik', command, ...words].map((word) => (/^[\w./:-]+$/.test(word) ? word : shellQuote(word))).join(' ')
}
