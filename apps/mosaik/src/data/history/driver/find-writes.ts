/** Lists the writes of a history, without their arguments. */
import { commandNamer } from '@mosaik/collections/internal'
import { cbor, type GroupId, type StoreId } from '@mosaik/core'
import { decodeEntries } from '@mosaik/raft/internal'
import { decodeCommand, SQL_MACHINE_NAME } from '@mosaik/sqlite/internal'
import type { Candidate } from '../../backup/selection.ts'
import { SeenEntries } from '../logic/seen-entries.ts'
import { entriesIn, type GroupRound } from '../wire/rounds.ts'
import { readDescription } from './base-files.ts'
import type { History } from './reader.ts'

export interface FoundWrite {
  readonly subject: Candidate
  readonly index: number
  readonly text: string
  /** The end of the group's last moment that lacks the write, if it has one. */
  readonly before: number | undefined
  /** The end of the round that has received the write. */
  readonly savedAt: number
}

type Describe = (payload: Uint8Array) => string[]

/** What the search remembers of one group. */
interface Searched {
  readonly seen: SeenEntries
  describe?: Describe | undefined
  moment?: { readonly to: number; readonly index: number }
}

/** Yields the writes whose text contains `wanted`, in any case. They include commands that have failed. */
export async function* findWrites(history: History, wanted: string, since: number, until: number): AsyncGenerator<FoundWrite> {
  const groups = new Map<GroupId, Searched>()
  const needle = oneLine(wanted).toLowerCase()
  for await (const round of history.around(since, until)) {
    const isWanted = since <= round.to && round.to <= until && round.selected.some(({ parts }) => parts.some(({ bytes }) => bytes > 0))
    const entries = isWanted ? entriesIn(round) : undefined
    for (const group of round.selected) {
      const { subject, parts } = group
      const searched = groups.getOrInsertComputed(subject.group, () => ({ seen: new SeenEntries() }))
      for (const part of parts) {
        const isNew = searched.seen.add(part)
        const bytes = entries?.get(part)
        if (bytes === undefined || bytes.length === 0) continue
        searched.describe ??= await describerOf(history, group)
        for (const { index, data } of decodeEntries(bytes, part.after)) {
          if (data.kind !== 'commands' || !isNew(index)) continue
          const texts = data.payloads.flatMap(searched.describe ?? sizeOnly).filter((text) => text.toLowerCase().includes(needle))
          const before = searched.moment !== undefined && searched.moment.index < index ? searched.moment.to : undefined
          for (const text of texts) yield { subject, index, text, before, savedAt: round.to }
        }
      }
    }
    for (const { subject, part } of round.restorable) (groups.get(subject.group) as Searched).moment = { to: round.to, index: part.index }
  }
}

/** Returns undefined while no base says which state machine the group has. */
async function describerOf(history: History, { subject, parts }: GroupRound): Promise<Describe | undefined> {
  if (subject.kind !== 'group') {
    const namesOf = commandNamer({ kind: subject.kind, id: subject.id as StoreId, capacity: subject.definition?.options.capacity })
    return (payload) => namesOf(payload).map(({ collection = subject.name, method }) => `${collection ?? subject.kind} ${method}`)
  }
  for (const part of parts) {
    const base = await readDescription(history.options, part.base)
    if (!('problem' in base)) return base.machine?.name === SQL_MACHINE_NAME ? statementsIn : sizeOnly
  }
  return undefined
}

const PLAIN = cbor()

function statementsIn(payload: Uint8Array): string[] {
  const command = decodeCommand(PLAIN.decode(payload))
  if (command instanceof Error) return []
  if (command.type === 'commits') return command.transactions.flat().map(({ sql }) => oneLine(sql))
  if ('statements' in command) return command.statements.map(({ sql }) => oneLine(sql))
  return command.type === 'load' ? ['restore'] : []
}

function sizeOnly({ length }: Uint8Array): string[] {
  return [`a command of ${length} bytes`]
}

function oneLine(text: string): string {
  return text.replaceAll(/\s+/g, ' ')
}
