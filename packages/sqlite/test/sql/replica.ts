/** A replica of `openSql` for `ProcessGroup`. Each input line is `?`, or a statement. */
import { createInterface } from 'node:readline'
import { createNetwork, groupKey } from '@mosaik/node'
import type { MemberArguments, Told } from '../../../raft/test/process/processes.ts'
import { openSql } from '../../src/index.ts'

const { network: name, directory, listen, bootstrap } = JSON.parse(`${process.argv[2]}`) as MemberArguments
const say = (what: Told): void => console.log(JSON.stringify(what))
const network = await createNetwork(name, {
  listen: [listen],
  bootstrap,
  dataDir: directory,
  replicas: 3,
})
const sql = openSql(network, { key: groupKey('replica') })
say({ started: network.local.id, address: `${network.local.addresses[0]}` })
await network.ready()
await sql.execute('CREATE TABLE IF NOT EXISTS t (v TEXT)')

for await (const line of createInterface({ input: process.stdin })) {
  if (line === '?')
    say({ lines: (await sql.execute('SELECT v FROM t')).rows.map((row) => row[0] as string), leader: sql.group.leader ?? null })
  else
    await sql.execute(line).then(
      () => say({ type: 'done', done: line }),
      (error: Error) => say({ failed: line, code: String(error) }),
    )
}
