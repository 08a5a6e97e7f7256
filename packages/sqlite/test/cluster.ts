/** A replicated SQLite in the simulated world. Its commands and queries are SQL. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { format } from 'node:util'
import { simGroup, type SimMember } from '@mosaik/raft/testing'
import { onTestFinished } from 'vitest'
import { sqlMachine } from './support.ts'

type Machine = ReturnType<typeof sqlMachine>
type Member = SimMember<Machine>

export async function startCluster(make: () => Machine = () => sqlMachine('CREATE TABLE t (v)'), options: object = {}) {
  const logged: string[] = []
  const note = (...words: unknown[]) => logged.push(format(...words))
  const directories = new Map<Machine, string>()
  const machine = () => {
    const made = make()
    const recover = made.recover.bind(made)
    made.recover = (directory, ...rest) => {
      directories.set(made, directory)
      return recover(directory, ...rest)
    }
    return made
  }
  const cluster = await simGroup({ machine, seed: 1, endpoint: { logger: { debug() {}, info() {}, warn: note, error: note } }, ...options })
  onTestFinished(() => cluster[Symbol.asyncDispose]())
  return Object.assign(cluster, {
    logged,
    write: (member: Member, sql: string) => cluster.run(member.group.execute(sql)),
    read: async (member: Member, sql: string) => (await cluster.run(member.group.query(sql))).result,
    fileOf(member: Member): string {
      const directory = directories.get(member.machine) as string
      return join(directory, readdirSync(directory).find((name) => name.endsWith('.db')) as string)
    },
  })
}
