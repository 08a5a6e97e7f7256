/** The parts that the commands for collections share: `mosaik KIND NAME ACTION WORDS…`. */
import { Argument, InvalidArgumentError, Option, type ProgramCommand, type Run } from '@mosaik/cli'
import type { CollectionKind } from '@mosaik/collections/internal'
import type { Duration } from '@mosaik/core'
import { check } from '@mosaik/core/internal'
import { type Collection, MosaikError } from '@mosaik/node'
import { connectToNetwork, type NetworkClient } from '../connect.ts'
import { auditedOf, declare } from '../data/audit.ts'
import { commandNameOf, locateCollection } from '../data/collections/find.ts'
import type { CollectionState, NodeState } from '../monitor/index.ts'
import { MAY_BE_STARTING, outageOf } from '../data/collections/copy.ts'
import { openFound } from '../data/collections/open.ts'
import { invalidOption } from '../errors.ts'
import { reportOutages } from '../terminal/outages.ts'
import { createScreen, type Screen } from '../terminal/screen.ts'
import { sanitize } from '../terminal/text.ts'

/** The actions that print stored data, which a script may take for all of it. */
export const PRINTING_ACTIONS: ReadonlySet<string> = new Set(['export', 'get', 'ls', 'read'])

/** The actions that change nothing. Every other one is declared for the audit trail. */
export const READING_ACTIONS: ReadonlySet<string> = new Set([
  ...PRINTING_ACTIONS,
  'counts',
  'cursors',
  'schedules',
  'status',
  'ttl',
  'watch',
])

export interface ActionFlags {
  readonly name: string
  readonly action: string
  readonly words: readonly string[]
  readonly collectionSecret?: string
  readonly group?: string
  readonly database?: string
}

export interface ActionRun<Handle, Flags> extends Run<ActionFlags & Flags> {
  readonly client: NetworkClient
  readonly handle: Handle
  readonly screen: Screen
}

export interface CopyOpener<Handle> {
  /** Opens the collection with a copy, for an action that needs one only in some cases. */
  readonly withCopy: () => Promise<Handle>
}

export interface Action<Handle, Flags> {
  /** The action's arguments, as help texts show them. */
  readonly usage: string
  /** The command's own flags that this action reads. The others are refused. */
  readonly flags?: readonly (keyof Flags)[]
  /** False if the action only writes and fetches, so that it needs no copy of a database's collection. */
  readonly copy?: false
  /** Whether the action stores options of the collection's definition, such as a job's `attempts`. */
  storesOptions?(found: CollectionState): boolean
  /** Whether the action follows later changes, or takes a lease. It then waits for a database's leader. */
  isLive?(flags: ActionFlags & Flags): boolean
  run(run: ActionRun<Handle, Flags> & CopyOpener<Handle>): Promise<void> | void
}

interface ActionCommand<Handle, Flags> {
  readonly kind: CollectionKind
  readonly description: string
  readonly flags: readonly Option[]
  readonly actions: Readonly<Record<string, Action<Handle, Flags>>>
}

/** Creates a command that opens a running program's collection, and runs one action on it. */
export function actionCommand<Handle, Flags extends object>({
  kind,
  description,
  flags,
  actions,
}: ActionCommand<Handle, Flags>): ProgramCommand<ActionFlags & Flags> {
  return {
    ...helpOf(kind, description, actions),
    flags: [...flags, secretFlag(), databaseFlag(), groupFlag()],
    hasResult: (options) => PRINTING_ACTIONS.has(options.action) && actions[options.action]?.isLive?.(options) !== true,
    async main(run) {
      const { options, output, signal } = run
      const { name, words, collectionSecret: secret, group, database } = options
      const action = actions[options.action] as Action<Handle, Flags>
      checkWords(options.action, action.usage, words)
      for (const flag of flags) {
        const key = flag.attributeName() as keyof Flags
        if (options[key] !== undefined && action.flags?.includes(key) !== true)
          throw invalidOption(`${flag.long} does not apply to the action ${options.action}; leave it out`)
      }
      using client = await connectToNetwork(run, 'acting')
      const found = await locateCollection(client, { name, kind, secret, group, database }, signal)
      if (action.isLive?.(options) !== true) assertAvailable(client, found)
      if (action.storesOptions?.(found) === true) assertOptionsKnown(client, found)
      const handle = await openFound(client, found, { secret, signal, copy: action.copy ?? true })
      using _outages = reportLeaderless(run, client, handle)
      if (!READING_ACTIONS.has(options.action))
        await declare(client, auditedOf(found, secret), `${commandNameOf(kind)} ${options.action}`, signal)
      const withCopy = async (): Promise<Handle> =>
        (found.database === undefined ? handle : await openFound(client, found, { secret, signal })) as Handle
      await action.run({ ...run, client, handle: handle as Handle, screen: createScreen(output, options), withCopy })
    },
  }
}

/** Throws `ERR_OFFLINE` if the reports show that the database of a collection cannot be used now. */
export function assertAvailable(client: NetworkClient, found: CollectionState): void {
  const outage = found.database && outageOf(client, found)
  if (outage !== undefined) throw new MosaikError('ERR_OFFLINE', `${MAY_BE_STARTING}. Otherwise ${outage.why}; ${outage.remedy}`)
}

/** In a database, only the programs that have a collection open know its options. Throws `ERR_BUSY` if one of them may have been too busy to report them. */
function assertOptionsKnown({ monitor, keyHolders }: NetworkClient, { database, definition }: CollectionState): void {
  const hasOptions = Object.entries(definition.options).some(([name, value]) => name !== 'version' && value !== undefined)
  if (database === undefined || hasOptions) return
  const isBusy = ({ peerId, isClient, problem }: NodeState): boolean =>
    problem?.code === 'ERR_BUSY' || (isClient === true && problem?.code === 'ERR_TIMEOUT') || keyHolders.hasNotAnswered(peerId)
  const busy = monitor.overview.value.nodes.find((node) => !node.isVisitor && node.unreachableSince === undefined && isBusy(node))
  if (busy === undefined) return
  const why = `${sanitize(busy.name)} has not answered, and may be the only program that knows the collection's options`
  throw new MosaikError('ERR_BUSY', `nothing was written, since ${why}; try again, or stop that node if it hangs`)
}

/** Returns the name, the help text and the operands of a kind's command. */
export function helpOf(
  kind: CollectionKind,
  description: string,
  actions: Readonly<Record<string, { readonly usage: string }>>,
): Pick<ProgramCommand<ActionFlags>, 'name' | 'description' | 'json' | 'operands'> {
  const takes = Object.entries(actions).map(([action, { usage }]) => `${action} ${usage}`.trim())
  const operands = [
    new Argument('<name>', 'name of the collection, as `mosaik ls collections` shows it'),
    new Argument('<action>', 'what to do').choices(Object.keys(actions)),
    new Argument('[words...]', 'arguments of the action, as JSON or plain text'),
  ]
  return { name: commandNameOf(kind), description: `${description}: ${takes.join(', ')}.`, json: 'values', operands }
}

export function secretFlag(): Option {
  return new Option('--collection-secret <text>', 'the secret that the collection is defined with')
}

export function databaseFlag(): Option {
  return new Option('--database <name>', 'the database that holds the collection, if several collections have the same name')
}

export function groupFlag(): Option {
  return new Option('--group <id>', 'prefix of the group id, if several collections have the same name')
}

/** Parses the value of a flag such as `--delay 10m`, and returns it in ms. */
export function durationFlag(text: string): number {
  try {
    return text === '0' ? 0 : check.duration('the time', text as Duration, { min: 0 })
  } catch {
    throw new InvalidArgumentError('pass a time with its unit, like 500ms, 10s or 5m')
  }
}

/** Logs a warning when the collection loses its leader for some seconds, and when it has one again. */
export function reportLeaderless(
  { options, logger }: Run<{ readonly name: string }>,
  { network }: NetworkClient,
  handle: Collection<unknown>,
): Disposable {
  return reportOutages(network.discovery.endpoint.clock, logger, {
    isUp: () => handle.isOnline,
    down: `${sanitize(options.name)} has no leader that this node can reach`,
    up: `${sanitize(options.name)} has a leader again`,
  })
}

/** Throws `ERR_INVALID_OPTION` unless the action has the right number of arguments. Runs before connecting. */
export function checkWords(action: string, usage: string, words: readonly string[]): void {
  const wanted = usage.replace(/\s*\(.*/, '').split(' ').filter((word) => word !== '' && word !== '--') // prettier-ignore
  const least = wanted.filter((word) => !word.startsWith('[')).length
  if (words.length >= least && (usage.includes('…') || words.length <= wanted.length)) return
  const given = words.length === 0 ? 'nothing' : words.map((word) => JSON.stringify(word)).join(' ')
  throw invalidOption(`the action ${action} takes ${usage === '' ? 'no arguments' : usage}, but received ${given}`)
}
