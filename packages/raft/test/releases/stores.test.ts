import { hash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { simDisk } from '@mosaik/core/testing'
import { expect, it } from 'vitest'
import { fileLog } from '../../src/index.ts'
import { PlainLog } from '../../src/testing/log-store/plain-log.ts'
import { show } from '../storage/format-1/show.ts'
import { History, work } from '../storage/history.ts'
import { earlyFile } from './early/stores.ts'
import { putFiles } from './format-2/stores.ts'

const logs = Object.entries(JSON.parse(readFileSync(earlyFile('logs'), 'utf8')))

/** Returns a history that begins with the contents of a store. */
async function historyOf(store) {
  const plain = new PlainLog()
  const reset = { index: store.first - 1, term: await store.termAt(store.first - 1) }
  plain.write({ reset, entries: await store.entries(store.first, store.last.index), hardState: store.hardState })
  const history = new History()
  const { snapshot } = store
  history.moments[0] = { plain, snapshot: snapshot && { at: snapshot.at, chunks: snapshot.chunks, bytes: snapshot.bytes } }
  return history
}

it(
  'a store that release 0.1.0 has left after faults opens as in that release, and keeps what is acknowledged later',
  { tags: ['slow'] },
  async () => {
    for (const [seed, [name, { digest, files }]] of logs.entries()) {
      const disk = simDisk({ seed })
      putFiles(disk, files)
      let history
      for (let life = 0; life < 4; life++) {
        disk.plan(undefined)
        const store = fileLog('/log', { segmentBytes: 8_192, disk: disk.mount() })
        await store.open({ owner: 'me' })
        if (life === 0) expect(hash('sha256', JSON.stringify(await show(store))), name).toBe(digest)
        history ??= await historyOf(store)
        await history.goOn(store)
        const call = 1 + ((seed * 7 + life * 13) % 50)
        disk.plan((seed + life) % 3 === 0 ? { call, cut: true } : { call, error: 'EIO' })
        await work(store, history, `${seed} ${life}`, { steps: 12 })
        if ((seed + life) % 2 === 0) disk.cutPower()
        else disk.killAll()
      }
    }
  },
)
