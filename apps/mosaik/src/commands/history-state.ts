/** `mosaik history DIR --at TIME --out FILE`. */
import { mkdirSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import type { Run } from '@mosaik/cli'
import { systemClock } from '@mosaik/core/system'
import { Scratch } from '../data/backup/scratch.ts'
import { collectionTitle } from '../data/backup/selection.ts'
import { writeStates } from '../data/backup/write.ts'
import type { History } from '../data/history/driver/reader.ts'
import { recover, type RecoverOptions, type Replayed } from '../data/history/driver/recover.ts'
import { momentAt, newestState } from '../data/history/driver/seek.ts'
import { utcText } from '../data/history/logic/times.ts'
import { invalidOption } from '../errors.ts'
import { sanitize } from '../terminal/text.ts'
import { formatBytes, plural } from '../terminal/units.ts'
import { checkBinaryOutput, countOf, EMPTY_DATABASE } from './backup-shared.ts'
import { bothZones, type Status, timeOf, warnIfFuture } from './history-shared.ts'

export interface StateFlags {
  readonly at: string
  readonly out: string
  readonly machines: string | undefined
}

export async function writeState(run: Run, history: History, { at, out, machines }: StateFlags, status: Status): Promise<void> {
  const { output, signal } = run
  checkBinaryOutput(out, output)
  const machineNamed = machines === undefined ? undefined : await loadMachines(machines)
  const warn = (text: string): void => run.logger.warn('%s', text)
  const time = at.toLowerCase() === 'latest' ? undefined : timeOf('--at', at)
  if (time !== undefined) warnIfFuture(run, '--at', time)
  const moment = await (time === undefined ? newestState(history, warn) : momentAt(history, time))
  status.note(`the chosen moment is ${bothZones(moment.to)}`)

  using scratch = new Scratch()
  const newDirectory = (): string => {
    const path = scratch.newPath()
    mkdirSync(path)
    return path
  }
  const replayed: Replayed[] = []
  const onReplayed = (each: Replayed): void => {
    replayed.push(each)
    status.note(describe(each))
  }
  const showBytes = (doing: string, done: number, total: number): void =>
    status.show(`${doing}: ${formatBytes(done)} of ${formatBytes(total)}`)
  const onBase = (title: string, done: number, total: number): void => showBytes(`reading the base of the ${title}`, done, total)
  await using state = await recover(history, moment, { clock: systemClock, machineNamed, newDirectory, onBase, onReplayed })
  for (const database of state.backup.emptyDatabases ?? []) run.logger.warn(EMPTY_DATABASE, collectionTitle(database))
  const onProgress = (title: string, done: number): void => status.show(`writing the ${title}: ${formatBytes(done)}`)
  const { where, files } = await writeStates(state.backup, state.files, { file: out, signal, onProgress })

  const all = [...state.backup.collections, ...(state.backup.groups ?? []), ...files]
  const promise = `every write that was acknowledged before ${utcText(moment.from)}, and none that was sent after ${utcText(moment.to)}`
  const summary = `${countOf(all)} of ${bothZones(moment.to)} saved to ${where}. It has ${promise}`
  status.clear()
  if (out === '-') status.note(summary)
  else output.say(summary)
  output.value({ from: utcText(moment.from), to: utcText(moment.to), groups: replayed })
}

function describe({ title, entries, index, verifiedAt }: Replayed): string {
  const check =
    verifiedAt === undefined
      ? 'not compared with the replicas, since they have not hashed their state in that span, which is normal after few writes'
      : `equal to the replicas at #${verifiedAt}`
  return `${title}: ${plural(entries, 'entry', 'entries')} replayed up to #${index}; ${check}`
}

/** The module's default export is a state machine, a function that returns one, or a list of those. */
async function loadMachines(file: string): Promise<NonNullable<RecoverOptions['machineNamed']>> {
  const module = (await import(pathToFileURL(file).href).catch((cause: unknown) => {
    throw invalidOption(`--machines: ${sanitize(file)} cannot be loaded: ${(cause as Error).message}`)
  })) as { readonly default?: unknown }
  const exported: unknown[] = [module.default].flat()
  const create = (each: unknown): { readonly name?: unknown; readonly apply?: unknown } =>
    Object(typeof each === 'function' ? (each as () => unknown)() : each) as object
  if (!exported.map(create).every(({ name, apply }) => typeof name === 'string' && typeof apply === 'function'))
    throw invalidOption(`--machines: ${sanitize(file)} must list state machines, as in: export default [() => createLedger()]`)
  const used = new Set<object>()
  return (name) => {
    const machine = exported.map(create).find((each) => each.name === name)
    if (machine !== undefined && used.has(machine))
      throw invalidOption(`--machines: several groups have the state machine ${sanitize(name)}; export a function that creates it`)
    if (machine !== undefined) used.add(machine)
    return machine
  }
}
