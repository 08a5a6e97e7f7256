import type { WaitOptions } from '@mosaik/core'
import { deadline } from '@mosaik/core/internal'
import { defineStream, MosaikError } from '@mosaik/node'
import type { Network } from '@mosaik/node'
import type { Overview } from '../monitor/index.ts'
import { versionsOf } from '../data/streams.ts'
import { toJson } from '../data/values.ts'
import { truncated } from './display.ts'

const ITEMS = 10
/** Maximum time to wait for each item of the stream, ms. */
const ITEM_TIMEOUT_MS = 60_000

/**
 * Consumes the next ten items of a stream and yields them as JSON. A long item is truncated and becomes a JSON string.
 * Rejects with `ERR_NOT_FOUND` if no node reports the stream's name, and with `ERR_TIMEOUT` if an item does not arrive
 * in time.
 */
export async function* peek(
  { streams, discovery }: Network,
  overview: Overview,
  id: string,
  { signal }: WaitOptions,
): AsyncGenerator<string, void, undefined> {
  const found = overview.streams.find((stream) => stream.id === id)
  if (found?.name === undefined) throw new MosaikError('ERR_NOT_FOUND', 'the stream cannot be consumed, because no node reports its name')
  const [version] = versionsOf(found.name, [found.id])
  await using consumer = streams.consume(defineStream(found.name, undefined, version === undefined ? {} : { version }))
  const late = (): Error => new MosaikError('ERR_TIMEOUT', `no further item arrived on the stream within ${ITEM_TIMEOUT_MS / 1_000} s`)
  const options = signal === undefined ? {} : { signal }
  for (let count = 0; count < ITEMS; count++) {
    const item = await deadline(discovery.endpoint.clock, ITEM_TIMEOUT_MS, (within) => consumer.receive({ signal: within }), late, options)
    const json = JSON.stringify(toJson(item))
    const shown = truncated(json)
    yield shown === json ? json : JSON.stringify(shown)
  }
}
