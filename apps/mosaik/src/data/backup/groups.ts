import { groupKey, MosaikError } from '@mosaik/node'
import { readGroupState } from '@mosaik/raft'
import type { NetworkClient } from '../../connect.ts'
import type { GroupState } from '../../monitor/index.ts'
import { type CopyOptions, firstOf } from '../collections/copy.ts'
import { isWrongKey, withTicketAdvice } from '../collections/tickets.ts'
import type { SavedGroup } from './file.ts'

interface GroupCopy {
  readonly saved: SavedGroup
  /** Name of the member that supplied the copy, if no majority has confirmed it. */
  readonly staleFrom: string | undefined
}

/** Copies a group that has a program's own state machine. Each of `secrets` is tried as the text of its key. */
export async function copyGroup(client: NetworkClient, state: GroupState, options: CopyOptions): Promise<GroupCopy> {
  for (const secret of options.secrets) {
    try {
      return await copyWith(client, state, secret, options)
    } catch (error) {
      if (!isWrongKey(error)) throw withTicketAdvice(error)
    }
  }
  const which = options.secrets.length === 0 ? 'a' : 'another'
  throw new MosaikError('ERR_NOT_ALLOWED', `the group has ${which} key; give --group-secret the text that its members pass to groupKey()`)
}

async function copyWith({ network, monitor }: NetworkClient, state: GroupState, secret: string, options: CopyOptions): Promise<GroupCopy> {
  const { stale, signal, onProgress = () => {} } = options
  const { id: group, name } = state
  const members = monitor.overview.value.nodes
    .flatMap((node) => node.report?.groups.filter(({ id }) => id === group).map(({ applied }) => ({ node, applied })) ?? [])
    .sort((a, b) => b.applied - a.applied)
  if (members.length === 0)
    throw new MosaikError(
      'ERR_UNREACHABLE',
      'no member reports the group: its nodes are unreachable, have inspect turned off, or call neither createNetwork nor createInspector',
    )
  const read = (isStale: boolean): Promise<GroupCopy> =>
    firstOf(members, signal, async ({ node }) => {
      const asking = { member: node.peerId, group, key: groupKey(secret), stale: isStale, signal, onProgress }
      const { lineage, index, count: entries, items, machine } = await readGroupState(network.discovery.endpoint, asking)
      if (machine === undefined)
        throw new MosaikError('ERR_NOT_SERVED', 'its members run a release before 0.8, which does not send the rulesVersion; upgrade them')
      if (index === 0) throw new MosaikError('ERR_OFFLINE', 'the group has no majority, and no member that can be reached has a copy')
      const saved = { name, kind: 'group', group, machine, version: { lineage, index }, isStale, entries, items } as const
      return { saved, staleFrom: isStale ? node.name : undefined }
    })
  try {
    if (state.health !== 'stopped' && state.rivals.length <= 1) return await read(false)
    const why = state.rivals.length > 1 ? 'several leaders, whose lineages have not merged yet' : 'no majority of its voters'
    throw new MosaikError(
      'ERR_OFFLINE',
      `the group has ${why}; run "mosaik group" for details, or save the best remaining copy with --stale`,
    )
  } catch (error) {
    if (!stale || signal.aborted || MosaikError.is(error, 'ERR_NOT_ALLOWED')) throw error
    return read(true)
  }
}
