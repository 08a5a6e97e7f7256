import { createNetwork, groupKey } from 'mosaik'
import { openSql } from 'mosaik/sqlite'

const [dataDir, to] = process.argv.slice(2)
if (!dataDir || !to) throw new Error('usage: node rescue.ts DIRECTORY FILE')
const { SQL_KEY = 'shop key' } = process.env

// This node has no address and knows none, so it cannot meet the service.
await using network = await createNetwork('shop', { dataDir, listen: [], env: false })
const { group } = openSql(network, { key: groupKey(SQL_KEY), replicas: 1, existing: true })
await group.recover()
await group.backup({ to })
