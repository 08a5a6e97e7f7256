/** Checks the options of `join`, also against those of an earlier join of the same group. */
import { type GroupId, MosaikError } from '@mosaik/core'
import { check, type MachinePlace, shareValidators } from '@mosaik/core/internal'
import { checkCodecs } from './check-codecs.ts'
import type { GroupLabel } from './bond/types.ts'
import { initialStateIfAny } from './driver/checkpoint/backup.ts'
import { type AnyMachine, GuardedMachine, isKeyed } from './driver/machine/guarded-machine.ts'
import { profileOf } from './driver/machine/machine-profile.ts'
import type { GroupMember } from './driver/member/member.ts'
import { type InitialState, initialStateOf } from './driver/state/backup.ts'
import { checkSynchronous } from './driver/machine/synchronous.ts'
import { groupSettings, type GroupSettings, RESUBMIT_BYTES } from './options.ts'
import type { LogStore } from './storage/types.ts'
import type { JoinOptions, Preference } from './types.ts'

export interface Joined {
  readonly member: GroupMember
  readonly machine: AnyMachine
  /** The group's name in log lines and errors. */
  readonly place: MachinePlace
  readonly title: string
  handles: number
  /**
   * A promise that resolves when the member has stopped. It is set when the group's last handle is closed. If the group
   * is joined again, the new member waits for this promise before it starts.
   */
  closing: Promise<void> | undefined
}

export function checkStorage(storage: JoinOptions['storage']): void {
  if (storage === undefined || storage === null || typeof storage.open === 'function') return
  const message = 'storage is not a log store; pass memoryLog(), fileLog(directory), or an object that implements LogStore'
  throw new MosaikError('ERR_INVALID_OPTION', message, { value: storage })
}

export function checkOnDisk(name: string, store: LogStore, replicas: number | undefined): void {
  const needs = (what: string): Error =>
    new MosaikError('ERR_INVALID_OPTION', `the state machine '${name}' is on disk, so its group needs ${what}`)
  if (store.location === undefined) throw needs('a data directory; set dataDir (MOSAIK_DATA_DIR), or join as a client with copy: false')
  if (replicas === undefined)
    throw needs('replicas (MOSAIK_REPLICAS), or else a fork would lose the writes of one side; set it to the number of members')
}

/** Whether a `join` brings its own store or machine. Each handle of a collection brings a machine, but reads the first. */
export function replaces({ member: { env }, machine }: Joined, options: JoinOptions & { machine?: unknown }): boolean {
  return (options.storage ?? env.store) !== env.store || (env.label.kind === 'group' && (options.machine ?? machine) !== machine)
}

export function restoredBy(options: JoinOptions, machine: AnyMachine, groupId: GroupId): InitialState | Error | undefined {
  const { restore } = options
  if (restore === undefined) return undefined
  const guarded = new GuardedMachine(machine)
  if (!guarded.profile.hasFiles) return initialStateOf(restore as Uint8Array, guarded, groupId, labelOf(options).name)
  const { from, rulesVersion: given } = Object(restore) as { from?: unknown; rulesVersion?: number }
  const rulesVersion = check.integer('restore.rulesVersion', given, { min: 0, default: undefined })
  if (typeof from === 'string') return initialStateIfAny({ from, rulesVersion }, guarded, groupId)
  throw new MosaikError(
    'ERR_INVALID_OPTION',
    `the state machine '${guarded.name}' is on disk, so restore must name a file; pass restore: { from: path }`,
  )
}

export function labelOf({ name, kind, machine }: JoinOptions & { machine?: unknown }): GroupLabel {
  const given = name === false ? undefined : check.text('name', name, { default: (machine as AnyMachine | undefined)?.name })
  return { name: given, kind: check.text('kind', kind, { default: 'group' }) }
}

/**
 * Lets an additional group handle share this node's existing member. The handle's machine and options must not conflict
 * with the member's. If they do, this throws `ERR_MACHINE_MISMATCH` or `ERR_INVALID_OPTION` and changes nothing.
 */
export function shareMember(joined: Joined, options: JoinOptions, machine: AnyMachine | undefined): Joined {
  shareValidators(joined.member.env.settings.validators, [options.requireTicket ?? []].flat())
  const { member } = joined
  if (machine !== undefined && !sameMachine(joined.machine, machine)) {
    throw new MosaikError(
      'ERR_MACHINE_MISMATCH',
      `${member.env.title} is already joined on this node with a different state machine; every join must use the same constructor and codecs for '${machine.name}'`,
    )
  }
  const initial = restoredBy(options, joined.machine, member.env.groupId)
  if (initial !== undefined && !(initial instanceof Error) && initial.origin !== member.restorer.origin)
    throw new MosaikError('ERR_INVALID_OPTION', `${member.env.title} is already joined on this node; pass restore to the first join`)
  member.prefer(checkSecondHandle(options, member.env))
  return joined
}

export function checkMachine(machine: AnyMachine | undefined): AnyMachine | undefined {
  check.integer('machine.rulesVersion', machine?.rulesVersion, { min: 0, default: undefined })
  checkCodecs(machine?.codecs)
  // A keyed machine may have methods called `snapshot` and `install` that mean something else, and the other way round.
  const unused = isKeyed(machine) ? ['snapshot', 'install'] : ['source', 'receiver']
  const methods = profileOf(machine).synchronousMethods.filter((name) => !unused.includes(name))
  checkSynchronous(Object(machine) as object, methods)
  if (isKeyed(machine)) return check.having('machine', machine, ['apply', 'query'])
  return check.having('machine', machine, ['apply', 'query', 'snapshot', 'install'])
}

/** The options from a node's first join of a group. They also apply to every later join of that group on the node. */
interface FirstHandleOptions {
  readonly store: LogStore
  readonly settings: GroupSettings
}

/**
 * Checks the options when a node joins the same group again, and returns the new join's `preference`.
 *
 * `preference` may differ from the first join. Any other option must either match the first join, or be omitted, in
 * which case the first join's value applies. Throws `ERR_INVALID_OPTION`.
 */
function checkSecondHandle(options: JoinOptions, { store, settings: first }: FirstHandleOptions): Preference {
  const own = groupSettings(options, store.durable)
  const { storage, retention, resubmit } = options
  const consensus = typeof options.consensus === 'object' ? options.consensus : {}
  const differing: readonly (readonly [name: string, differs: boolean])[] = [
    ['storage', storage !== undefined && storage !== store],
    ['resubmit', resubmit !== undefined && resubmit !== first.resubmit],
    ['replicas', options.replicas !== undefined && own.replicas !== first.replicas],
    ['existing', options.existing !== undefined && own.existing !== first.existing],
    ['quorum', options.quorum !== undefined && own.quorum !== first.quorum],
    ['retention.entries', retention?.entries !== undefined && own.limits.tailEntries !== first.limits.tailEntries],
    ['retention.bytes', retention?.bytes !== undefined && own.limits.tailBytes !== first.limits.tailBytes],
    ['retention.resubmitBytes', retention?.resubmitBytes !== undefined && own.resubmitBytes !== (first.resubmitBytes ?? RESUBMIT_BYTES)],
    ['consensus.forwardTimeout', consensus.forwardTimeout !== undefined && own.forwardTimeout !== first.forwardTimeout],
    ['consensus.queryTimeout', consensus.queryTimeout !== undefined && own.timing.queryTimeout !== first.timing.queryTimeout],
  ]
  const different = differing.find(([, differs]) => differs)?.[0]
  if (different === undefined) return own.preference
  throw new MosaikError(
    'ERR_INVALID_OPTION',
    `${different} differs from the value with which this node first joined the group; omit it, or pass the same value`,
  )
}

/**
 * Whether two state machines look interchangeable. They must have the same constructor, the same property names in
 * `codecs`, and the same kind of snapshot. Name and version need no check, since they are part of the group's id.
 */
function sameMachine(a: AnyMachine, b: AnyMachine): boolean {
  const codecs = ({ codecs = {} }: AnyMachine): string =>
    Object.entries(codecs)
      .filter(([, codec]) => codec !== undefined)
      .map(([of]) => of)
      .sort()
      .join()
  return a.constructor === b.constructor && isKeyed(a) === isKeyed(b) && codecs(a) === codecs(b)
}
