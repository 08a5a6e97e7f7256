/** Encodes and decodes the backup of a group that has a program's own state machine. See docs/protocol/backup.md. */
import { gunzipSync } from 'node:zlib'
import { type GroupId, MosaikError, shortId } from '@mosaik/core'
import { beginsAsBackup, damagedBackup, isBytes, joinBackup, parseBackup } from '@mosaik/core/internal'
import type { CheckpointBackup } from '../../disk-machine.ts'
import type { MemberEnvironment } from '../context.ts'
import type { GuardedMachine } from '../machine/guarded-machine.ts'
import type { Index, LineageId } from '../../logic/types.ts'
import type { SnapshotSource } from '../../types.ts'
import { count, uniqueIdShape } from '../../wire/shape.ts'
import { decodePiece, encodePieces, type MachineFacts, machineShape, type StateHead } from '../../wire/state-copy.ts'
import { originInMemory } from '../../logic/lineage/origin.ts'

/** The first format that can hold groups. */
const FORMAT = 3
const FILE = 'the backup in the option restore'

/** The state from which a new group starts. */
export interface InitialState {
  /** Id of the ancestor that all lineages share which start from this state. */
  readonly origin: LineageId
  readonly index: Index
  readonly rulesVersion: number
  /** See `GroupStateCopy.items`. A machine on disk loads its backup itself. */
  readonly items: Uint8Array | CheckpointBackup
}

interface ListedGroup {
  readonly name?: string | undefined
  readonly group: GroupId
  readonly machine: MachineFacts
  readonly version: Pick<StateHead, 'lineage' | 'index'>
  readonly bytes: number
}

interface Manifest {
  readonly collections: readonly { readonly bytes: number; readonly extraBytes?: number }[]
  readonly groups?: readonly ListedGroup[]
}

/** Returns an uncompressed backup file. It encodes one piece of the state per event-loop iteration. */
export async function encodeGroupBackup(
  { clock, background, groupId, label }: MemberEnvironment,
  { lineage, index, count: entries, machine }: StateHead,
  source: Pick<SnapshotSource, 'items'>,
  signal: AbortSignal,
): Promise<Uint8Array> {
  // oxlint-disable-next-line no-restricted-globals -- only formats the clock's time
  const createdAt = new Date(clock.now()).toISOString()
  const data: Uint8Array[] = []
  for (const piece of encodePieces(source.items())) {
    data.push(decodePiece(piece).bytes)
    await background.next()
    signal.throwIfAborted()
  }
  const bytes = data.reduce((sum, { length }) => sum + length, 0)
  const saved = { name: label.name, kind: 'group', group: groupId, machine, version: { lineage, index }, isStale: false, entries, bytes }
  return background.run(joinBackup(FORMAT, { createdAt, collections: [], groups: [saved], missing: [] }, data), signal)
}

/** Finds a group's state in the option `restore`. Throws `ERR_INVALID_DATUM` and `ERR_INVALID_OPTION`. */
export function initialStateOf(file: Uint8Array, machine: GuardedMachine, groupId: GroupId, name: string | undefined): InitialState {
  if (!isBytes(file)) throw refused(`restore has the type ${typeof file}; pass the contents of a backup, as in await readFile(path)`)
  if (!machine.profile.isOwn) throw refused('restore is not for collections; use "mosaik restore"')
  const all = groupsIn(file)
  const fitting = all.filter((each) => each.machine.name === machine.name)
  if (fitting.length === 0) {
    const found = all.length === 0 ? 'collections, which "mosaik restore" loads' : all.map((each) => `'${each.machine.name}'`).join(', ')
    throw refused(`${FILE} has no state machine '${machine.name}', only ${found}; pass a backup of this state machine`)
  }
  const choices = [fitting, fitting.filter((each) => each.group === groupId), fitting.filter((each) => each.name === name)]
  const [saved] = choices.find(({ length }) => length === 1) ?? []
  if (saved === undefined) {
    const found = fitting.map((each) => `${each.name ?? 'unnamed'} (${shortId(each.group)})`).join(', ')
    throw refused(
      `${FILE} has several groups of the state machine '${machine.name}': ${found}; pass the name of one, or save it alone with --only`,
    )
  }
  const { group, machine: facts, version, items } = saved
  const { rulesVersion } = facts
  if (rulesVersion > machine.rulesVersion)
    throw refused(
      `${FILE} has rulesVersion ${rulesVersion}, but the state machine '${machine.name}' has ${machine.rulesVersion}; run a later release`,
    )
  if (facts.isKeyed !== machine.isKeyed)
    throw refused(
      `${FILE} needs a state machine with ${facts.isKeyed ? 'receiver()' : 'install()'}; run the release that it was saved from`,
    )
  return { origin: originInMemory(group, version.lineage, version.index), index: Math.max(1, version.index), rulesVersion, items }
}

function groupsIn(file: Uint8Array): readonly (ListedGroup & { readonly items: Uint8Array })[] {
  // The file is copied, since the caller may reuse its buffer. A user may have compressed a compressed backup again.
  const bytes = decompress(decompress(Buffer.from(file)))
  if (!beginsAsBackup(bytes, FILE)) {
    const why = bytes.length === 0 ? 'is empty' : 'was not written by group.backup() or "mosaik backup"'
    throw new MosaikError('ERR_INVALID_DATUM', `${FILE} ${why}; pass another file`)
  }
  return parseBackup(bytes, FILE, (manifest, take) => {
    const { collections, groups = [] } = manifest as Manifest
    for (const each of collections) take(each.bytes + (each.extraBytes ?? 0))
    return groups.map((each) => {
      uniqueIdShape(each.group, 'group')
      count(each.version.index, 'index')
      return { ...each, machine: machineShape(each.machine, 'machine'), items: take(each.bytes) }
    })
  })
}

function decompress(bytes: Buffer): Buffer {
  try {
    return bytes[0] === 0x1f && bytes[1] === 0x8b ? gunzipSync(bytes) : bytes
  } catch (cause) {
    throw damagedBackup(FILE, cause)
  }
}

function refused(message: string): MosaikError {
  return new MosaikError('ERR_INVALID_OPTION', message)
}
