import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { createNetwork, groupKey } from '@mosaik/node'
import { openSql } from '@mosaik/sqlite'
import { expect, it } from 'vitest'
import { temporary } from '../../../../packages/sqlite/test/support.ts'
import { withMonitor } from '../../src/connect.ts'
import { membersOf } from '../../src/data/backup/groups.ts'
import { saveCollections } from '../../src/data/backup/save.ts'
import { writeBackup } from '../../src/data/backup/write.ts'

const LOCAL = { listen: ['127.0.0.1:0'], zeroConfig: 'off', logger: false }
const ROWS = 30

it('a plain backup begins again on another member if its source stops', async () => {
  await using started = new AsyncDisposableStack()
  const replicas = []
  const bootstrap = () => replicas.flatMap(({ local }) => local.addresses)
  for (let n = 0; n < 3; n++)
    replicas.push(started.use(await createNetwork('shop', { ...LOCAL, bootstrap: bootstrap(), dataDir: temporary(), replicas: 3 })))
  const [sql] = replicas.map((network) => openSql(network, { key: groupKey('sesame') }))
  await sql.execute('CREATE TABLE pictures (bytes)')
  for (let n = 0; n < ROWS; n++) await sql.execute('INSERT INTO pictures VALUES (zeroblob(1000000))')
  const network = started.use(await createNetwork('shop', { ...LOCAL, bootstrap: bootstrap(), client: true }))
  await network.discovery.catalog.until(({ size }) => size === 3)
  using client = withMonitor(network)

  const directory = temporary()
  const file = join(directory, 'shop.db')
  const { signal } = new AbortController()
  const options = { only: [], exclude: [], secrets: [], groupSecrets: ['sesame'], stale: false, signal, onCopied() {}, onProgress() {} }
  const copied = await saveCollections(client, options)
  const [{ peerId }] = membersOf(client, copied.onDisk[0].state)
  const source = replicas.find(({ local }) => local.id === peerId)
  const onProgress = () => void source.close({ timeout: 0 })
  const { missing } = await writeBackup(client, copied, { ...options, file, isInConflict: false, onProgress, onStreamed() {} })

  expect([missing, readdirSync(directory)]).toEqual([[], ['shop.db']])
  using db = new DatabaseSync(file, { readOnly: true })
  expect(db.prepare('SELECT count(*) AS count FROM pictures').get().count).toBe(ROWS)
})
