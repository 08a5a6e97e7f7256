/** The cursors of a database's outboxes. `mosaik restore` needs them too, so they are not part of the adapter. */
import { defineMap } from '../define.ts'
import { partsOf } from '../definition.ts'
import type { MapReader, MapWriter } from '../kinds/map/types.ts'
import type { Database } from '../types/database.ts'
import type { Definition } from '../types/definition.ts'

/** The last row of the outbox's table that a queue has been given. */
export interface OutboxCursor {
  readonly seq: number
  readonly token: string
}

export const OutboxCursors: Definition<MapReader<string, OutboxCursor>, MapWriter<string, OutboxCursor>> = /* @__PURE__ */ defineMap(
  'mosaik.outbox.cursors',
)

const nameOf = (name: string, version: number | undefined): string => (version === undefined ? name : `${name}/v${version}`)

/** Returns a queue's key among the cursors, which is also its name in the table. */
export function outboxNameOf(queue: Definition<unknown, unknown>): string {
  const { version } = partsOf(queue).options
  return nameOf(queue.name, version)
}

/**
 * Call this before a restore of a queue, and its result afterwards. That points the queue's cursor at no row, so that its outbox
 * starts over. A queue that has no cursor at either time is left alone.
 */
export async function prepareOutboxRewind(database: Database, name: string, version: number | undefined): Promise<() => Promise<void>> {
  const key = nameOf(name, version)
  const hasCursor = async (): Promise<boolean> => {
    await using cursors = database.reader(OutboxCursors, { copy: false })
    return (await cursors.fetch(key)) !== undefined
  }
  const hadCursor = await hasCursor()
  return async () => {
    if (!hadCursor && !(await hasCursor())) return
    await using cursors = database.writer(OutboxCursors, { copy: false })
    await cursors.set(key, { seq: 0, token: `restored ${database.endpoint.prng.uint32()}` })
  }
}
