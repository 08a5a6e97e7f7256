import { createNetwork, groupKey } from '@mosaik/node'
import { openSql } from '@mosaik/sqlite'
import { expect, it } from 'vitest'

const key = groupKey('shop')
const start = (env) => createNetwork('shop', { listen: [], logger: false, env })

it('a node that reads its peers from the environment is a client of SQLite, but no replica, without further settings', async () => {
  await using network = await start({ MOSAIK_BOOTSTRAP: '127.0.0.1:1' })
  expect(() => openSql(network, { key })).toThrow(/the database sql, but does not know how many .*MOSAIK_DATA_DIR.*MOSAIK_CLIENT/)
  openSql(network, { key, copy: false }).close()
})

it('refuses another spelling of intMode', async () => {
  await using network = await start({})
  expect(() => openSql(network, { key, intmode: 'bigint' })).toThrow('openSql has no option "intmode"; write intMode')
})
