import { deadline, MosaikError, sleep } from '@mosaik/core'
import type { Link } from '@mosaik/core'
import type { SnapshotSource } from '../types.ts'
import { encodePieces, encodeStateHead } from '../wire/state-copy.ts'
import type { StateHead } from '../wire/state-copy.ts'
import type { GroupMember } from './member.ts'

/** Time in which a leader must confirm that this member is current, ms. */
const READ_MS = 10_000
/** Time after which a caller that reads nothing is dropped, ms. */
const STALL_MS = 30_000

/** Sends the member's state at one log index, and resolves when the caller has closed the link. Rejects with `ERR_OFFLINE` or `ERR_TIMEOUT`. */
export async function sendState(link: Link, member: GroupMember, isStale: boolean): Promise<void> {
  const { clock, host } = member.init
  const take = (): readonly [StateHead, SnapshotSource] => {
    const { lineage, position } = member.outlook
    const source = host.source()
    return [{ lineage, index: position.value.index, count: source.count }, source]
  }
  const [head, source] = isStale ? take() : await member.reads.read(take, { timeout: READ_MS })
  const stalled = (): Error => new MosaikError('ERR_TIMEOUT', `the caller has read nothing for ${STALL_MS} ms`)
  link.send(encodeStateHead(head))
  for (const piece of encodePieces(source.items())) {
    if (link.ended !== undefined) return
    if (link.send(piece)) await sleep(clock, 0)
    else await deadline(clock, STALL_MS, () => drained(link), stalled)
  }
  await deadline(clock, STALL_MS, () => link.closed, stalled)
}

function drained(link: Link): Promise<unknown> {
  return Promise.race([link.closed, new Promise<void>((resolve) => (link.onReady = resolve))])
}
