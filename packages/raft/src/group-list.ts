/** The one list of a node's groups. Readiness, `/healthz`, the metrics and the node's report all derive from it. */
import { type GroupId, MosaikError } from '@mosaik/core'
import type { GroupCondition, MachinePlace, StoredGroup } from '@mosaik/core/internal'
import type { GroupClient } from './client/client.ts'
import { isOnDisk } from './disk-machine.ts'
import type { GroupMember } from './driver/member/member.ts'
import type { GroupIdParts } from './group-id.ts'
import type { FoundStore } from './storage/inventory.ts'
import type { StoreManifest } from './storage/manifest.ts'

const SERVING: GroupCondition = { state: 'serving' }
/** Matches the result of `groupTitle`. */
const TITLE = /^(\w+) (.*?)(?: \([0-9a-f]+\))?$/s

export function conditionOfMember(member: GroupMember): GroupCondition {
  const { ended, outage, needsRestart } = member.life
  if (ended !== undefined) return { ...endedWith(ended), needsRestart }
  const reason = member.whyNotServing()
  if (reason === undefined) return conditionOfRoom(member)
  if (outage !== undefined) return { state: 'failed', reason, needsRestart }
  if (member.snapshots.repairs?.whyDamaged !== undefined) return { state: 'failed', reason }
  const isLoading =
    member.incarnation === undefined || (member.view.leader.value !== undefined && member.incarnation.whyStuck() === undefined)
  return { state: isLoading ? 'loading' : 'waiting', reason, ...member.excuse.describe() }
}

/** Covers the machines whose leader limits the commands. The collections judge their own room, and other machines refuse nothing. */
function conditionOfRoom({ snapshots, leadership }: GroupMember): GroupCondition {
  const disk = snapshots.room.hasPages && leadership.fullVoter !== undefined ? leadership.fullDisk() : undefined
  return disk === undefined ? SERVING : { state: 'full', reason: disk.cause }
}

export function conditionOfClient(client: GroupClient): GroupCondition {
  if (client.ended !== undefined) return endedWith(client.ended)
  return client.leader === undefined ? { state: 'waiting', reason: client.missing() } : SERVING
}

/** A handle may outlive its node, which is not a failure. */
function endedWith(error: Error): GroupCondition {
  return { state: MosaikError.is(error, 'ERR_CLOSED') ? 'waiting' : 'failed', reason: error.message, error, hasEnded: true }
}

export function storedGroupOf({ directory, manifest }: FoundStore): StoredGroup {
  const [, kind = 'group', name] = TITLE.exec(manifest?.title ?? '') ?? []
  return {
    id: directory.match(/[0-9a-f]{64}/g)?.at(-1) as GroupId | undefined,
    name,
    kind,
    title: manifest?.title,
    machine: manifest && placeIn(manifest),
    ...(typeof manifest?.machine === 'string' && { machineName: manifest.machine }),
    role: 'stored',
    state: 'unopened',
    reason: 'nothing on this node has opened its store',
    directory,
  }
}

export function placeOf({ machine }: GroupIdParts): MachinePlace {
  if (machine === undefined) return 'none'
  return isOnDisk(machine) ? 'disk' : 'memory'
}

function placeIn(manifest: StoreManifest): MachinePlace {
  if (manifest.machine === null) return 'none'
  return manifest.isOnDisk === true ? 'disk' : 'memory'
}
