import { Option, type ProgramCommand, wholeNumber } from '@mosaik/cli'
import { encodingFlag } from '@mosaik/cli/internal'
import { MosaikError, type TopicWriter } from '@mosaik/node'
import { allDetailsOf, nodeName } from '../data/collections/details.ts'
import { type InputFlags, inputValues } from '../data/files/input.ts'
import { displayText, toJson, valueOf } from '../data/values.ts'
import { invalidOption } from '../errors.ts'
import { outputDrained } from '../terminal/screen.ts'
import { suggestNames } from '../terminal/suggestions.ts'
import { quoted, sanitize } from '../terminal/text.ts'
import { formatCount, formatDate, plural } from '../terminal/units.ts'
import { actionCommand, type ActionFlags, type ActionRun } from './actions.ts'

interface Flags extends InputFlags {
  readonly id?: string
  readonly from?: string
  readonly limit?: number
  readonly follow?: boolean
}

type Topic = TopicWriter<unknown>
type TopicRun = ActionRun<Topic, Flags>

export const topic: ProgramCommand<ActionFlags & Flags> = actionCommand<Topic, Flags>({
  kind: 'topic',
  description: 'Appends to a Topic, reads it and moves its cursors',
  flags: [
    new Option('--id <text>', 'id of the new entry; nothing is appended while the topic keeps an entry with this id'),
    new Option('--from <position>', 'where to begin reading: a position, start, end, or -10 for the last ten entries; default: start'),
    new Option('--limit <number>', 'maximum number of entries to read').argParser(wholeNumber(1)),
    new Option('--follow', 'keep reading, and wait for new entries'),
    encodingFlag('the standard input'),
  ],
  actions: {
    append: { usage: '[VALUE…]', flags: ['id', 'encoding'], copy: false, storesOptions: ({ size }) => size === 0, run: append },
    read: { usage: '', flags: ['from', 'limit', 'follow'], isLive: ({ follow }) => follow === true, run: read },
    cursors: { usage: '', run: listCursors },
    seek: { usage: 'CURSOR POSITION', run: seek },
    delete: { usage: 'CURSOR', run: deleteCursor },
  },
})

/** Appends the arguments, or else the lines of the standard input. */
async function append(run: TopicRun): Promise<void> {
  const { handle, options, output, screen, signal } = run
  const { id, words } = options
  if (id !== undefined && words.length !== 1)
    throw invalidOption(`--id names one entry, but ${plural(words.length, 'value')} were passed; pass exactly one`)
  if (words.length === 0 && process.stdin.isTTY) screen.note('type one value per line; Ctrl+D ends the input')
  for await (const value of words.length > 0 ? words.map((word) => valueOf(word)) : inputValues(run)) {
    const { result: position } = await handle.append(value, { signal, ...(id !== undefined && { id }) })
    output.value({ position })
    screen.line(`position ${position}`)
  }
}

async function read({ handle, options, output, screen, signal, logger }: TopicRun): Promise<void> {
  const from = positionOf(options.from ?? 'start', handle)
  if (options.follow !== true && from >= handle.end) return
  let left = options.limit ?? Infinity
  for await (const { position, value, missed, appendedAt } of handle.read({
    from,
    signal,
    ...(options.follow !== true && { to: handle.end }),
  })) {
    if (missed > 0) logger.warn('the topic no longer keeps %s before position %d', plural(missed, 'entry', 'entries'), position)
    output.value({ position, value: toJson(value), missed, appendedAt })
    const label = `${position}  ${formatDate(appendedAt) ?? ''}`.trim()
    screen.line(`${screen.paint('gray', label)}  ${sanitize(displayText(value))}`)
    if (--left === 0) return
    await outputDrained(signal)
  }
}

function listCursors({ handle, client, output, screen }: TopicRun): void {
  const { start, end } = handle
  const cursors = allDetailsOf(client, handle).topic?.cursors ?? []
  for (const cursor of cursors) output.value(cursor)
  screen.line(start === end ? `no entries; the next position is ${end}` : `positions ${start} to ${end - 1}`)
  screen.table(
    [{ title: 'CURSOR', min: 12 }, { title: 'POSITION', align: 'right' }, { title: 'LAG', align: 'right' }, { title: 'CONSUMER', min: 12 }], // prettier-ignore
    cursors.map(({ name, position, lag, consumer }) => [
      sanitize(name),
      String(position),
      formatCount(lag),
      sanitize(nodeName(client, consumer)),
    ]),
  )
}

async function seek({ handle, options, output, screen, signal }: TopicRun): Promise<void> {
  const [cursor = '', word = ''] = options.words
  const position = positionOf(word, handle)
  const { result: previous } = await handle.seek(cursor, position, { signal })
  output.value({ cursor, position, previous })
  screen.line(`${previous === undefined ? `created ${quoted(cursor)} at` : `moved ${quoted(cursor)} from ${previous} to`} ${position}`)
}

async function deleteCursor({ handle, options, output, screen, signal }: TopicRun): Promise<void> {
  const [cursor = ''] = options.words
  const { result: previous } = await handle.seek(cursor, undefined, { signal })
  if (previous === undefined) {
    const hint = suggestNames(cursor, handle.cursors.keys())
    throw new MosaikError('ERR_NOT_FOUND', `there is no cursor ${quoted(cursor)} in ${quoted(options.name)}${hint}`)
  }
  output.value({ cursor, previous })
  screen.line(`deleted ${quoted(cursor)}, which was at ${previous}`)
}

function positionOf(word: string, { start, end }: Topic): number {
  if (word === 'start' || word === 'end') return word === 'start' ? start : end
  if (!/^-?\d{1,15}$/.test(word))
    throw invalidOption(`${quoted(word)} is not a position; pass a whole number, start, end, or -10 for ten before the end`)
  return word.startsWith('-') ? Math.max(start, end + Number(word)) : Number(word)
}
