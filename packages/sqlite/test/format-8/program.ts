/** A program of release 0.10.0, with a group of each kind that rises to level 3. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type * as Node from '@mosaik/node'
import { type Release, rules } from '../format-7/program.ts'

export const BACKUPS = { machine: 'machine.db', sql: 'sql.db', diary: 'diary.backup' } as const

function diaryMachine() {
  let lines: string[] = []
  return {
    name: 'diary',
    usesTime: true,
    apply: (text: string, { now, seed }: Node.ApplyContext) => void (text && lines.push(`${text} ${now} ${seed}`)),
    query: (_: null) => lines,
    snapshot: () => [...lines],
    install: (state: string[]) => void (lines = state),
  } as const
}

/** Joins the three groups. With `backups`, a directory, they are new groups that start from the files in it. */
function joinGroups(mosaik: Release, node: Node.Network, backups?: string) {
  const options = (name: keyof typeof BACKUPS) => {
    if (backups === undefined) return { key: mosaik.groupKey(name), replicas: 3 }
    const from = join(backups, BACKUPS[name])
    return { key: mosaik.groupKey(`restored ${name}`), replicas: 3, restore: name === 'diary' ? readFileSync(from) : { from } }
  }
  const machine = node.groups.join({ ...options('machine'), machine: mosaik.sqliteMachine(rules) })
  const sql = mosaik.openSql(node, options('sql'))
  const diary = node.groups.join({ ...options('diary'), machine: diaryMachine(), retention: { entries: 8, resubmitBytes: 0 } })
  const data = async () => ({
    machine: (await machine.query(null)).result,
    sql: (await sql.execute('SELECT * FROM notes ORDER BY id')).rows.map((row) => Array.from(row)),
    diary: [...(await diary.query(null)).result],
  })
  return { machine, sql, diary, data, groups: [machine, sql.group, diary] }
}

/** Starts three members in this process, and returns the handles of the first. */
export async function startMembers(mosaik: Release, directory: string, backups?: string) {
  const nodes: Node.Network[] = []
  for (const name of ['a', 'b', 'c']) {
    const bootstrap = nodes.flatMap(({ local }) => local.addresses)
    const listen = ['/ip4/127.0.0.1/tcp/0/tls']
    nodes.push(await mosaik.createNetwork('format 8', { listen, bootstrap, zeroConfig: 'off', dataDir: join(directory, name) }))
  }
  const members = nodes.map((node) => joinGroups(mosaik, node, backups))
  await Promise.all(nodes.map((node) => node.ready()))
  return {
    ...members[0]!,
    dataOfAll: () => Promise.all(members.map(({ data }) => data())),
    async [Symbol.asyncDispose]() {
      await Promise.all(nodes.map((node) => node.close()))
    },
  }
}
