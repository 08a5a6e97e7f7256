/** Machines without a group, whose files are converted and summed as a member would have it done. */
import { globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { onTestFinished } from 'vitest'
import { sqlMachine, temporary } from '../support.ts'

export const AT_ONCE = { signal: new AbortController().signal, mustBlock: true, level: 6 }
export const ON_THREAD = { ...AT_ONCE, mustBlock: false }
export const DAMAGE = { cause: { code: 'EBADMSG' } }

export const upTo = (count: number): string => `WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${count})`

/** Returns a function that draws numbers below its argument. */
export function seeded(seed: number): (below: number) => number {
  return (below) => {
    seed = (Math.imul(seed, 1_103_515_245) + 12_345) >>> 0
    return Math.floor((seed / 2 ** 32) * below)
  }
}

/** Writes the file of another program as the checkpoint of a new directory, and returns its path. */
export function foreignFile(schema: string, { pageSize = 4_096, autoVacuum = 0, reserved = 0 } = {}): string {
  const directory = join(temporary(), 'state')
  const path = join(directory, '1.db')
  mkdirSync(directory)
  run(path, `PRAGMA page_size = ${pageSize}; PRAGMA auto_vacuum = ${autoVacuum}; PRAGMA user_version = 1`)
  if (reserved > 0) {
    // No pragma reserves bytes. The first page is still empty, so only the end of its free space moves.
    const bytes = readFileSync(path)
    bytes.writeUInt8(reserved, 20)
    bytes.writeUInt16BE(pageSize - reserved, 105)
    writeFileSync(path, bytes)
  }
  run(path, schema)
  return path
}

export function run(path: string, sql: string): void {
  using db = new DatabaseSync(path, { enableDoubleQuotedStringLiterals: true, defensive: false })
  db.function('missing', { deterministic: true }, (value) => value)
  db.exec(sql)
}

export function rowsOf(path: string, sql: string): unknown[][] {
  using db = new DatabaseSync(path, { readOnly: true })
  return db.prepare(sql, { returnArrays: true }).all() as unknown as unknown[][]
}

export function sumsIn(path: string): { rows: number; pages?: number } {
  const text = String(rowsOf(path, 'SELECT sums FROM _mosaik')[0]?.[0])
  return JSON.parse(text.slice(text.indexOf(' '))) as { rows: number; pages?: number }
}

export type Member = Awaited<ReturnType<typeof started>>

export async function started(directory: string, machine = sqlMachine('')) {
  const hooks = machine.levelHooks as Required<NonNullable<typeof machine.levelHooks>>
  await hooks.convert({ directory }, AT_ONCE)
  const note = machine.recover(directory)
  onTestFinished(() => machine.close?.())
  return Object.assign(machine, {
    hooks,
    directory,
    note,
    path: () => join(directory, globSync('*.db', { cwd: directory }).join()),
    run: (sql: unknown, terms = {}) => machine.apply(sql as string, { now: 1, seed: 'seed', level: 6, ...terms } as never),
    save: (bytes = 9) => machine.checkpoint(Buffer.alloc(bytes, 1)),
    hexDigest: () => Buffer.from(machine.digest?.() ?? []).toString('hex'),
  })
}

/** Raises a member to level 6, and stores both sums. */
export async function risen(member: Member): Promise<Member> {
  member.hooks.onLevel({ level: 6 }, 5)
  member.save()
  await member.hooks.addPageSum(AT_ONCE)
  member.save()
  return member
}

/** Flips one bit of `text`, also in the outdated copies that a page may have. It drops this process's locks on the file. */
export function flip(path: string, text: string, offset = 0): void {
  const bytes = readFileSync(path)
  if (!bytes.includes(text)) throw new Error(`${path} lacks ${text}`)
  for (let at = bytes.indexOf(text); at >= 0; at = bytes.indexOf(text, at + text.length))
    bytes.writeUInt8(bytes.readUInt8(at + offset) ^ 8, at + offset)
  writeFileSync(path, bytes)
}
