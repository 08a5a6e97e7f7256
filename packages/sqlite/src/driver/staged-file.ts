/** The table in which a restore stages its file, and the file that each member assembles from it. See docs/protocol/sql.md. */
import { createHash } from 'node:crypto'
import type { DatabaseSync } from 'node:sqlite'
import { appendInSteps } from './files.ts'
import { damageError } from './runtime.ts'

export const STAGED_TABLE = '_mosaik_restore'
export const CREATE_STAGED_TABLE = `CREATE TABLE _mosaik_restore (number INTEGER PRIMARY KEY, client TEXT, hash TEXT, bytes BLOB)`

/** The beginning of a file. */
export interface Parts {
  readonly count: number
  readonly hash: string
}

export interface StagedParts extends Parts {
  /** The client that has sent them. */
  readonly client: string
}

export const NO_PARTS: Parts = { count: 0, hash: '' }

export function withPart({ count, hash }: Parts, bytes: Uint8Array): Parts {
  return { count: count + 1, hash: createHash('sha256').update(hash).update(bytes).digest('hex') }
}

export function stagedIn(db: DatabaseSync): StagedParts | undefined {
  if (db.prepare('SELECT 1 FROM main.sqlite_schema WHERE name = ?').get(STAGED_TABLE) === undefined) return undefined
  const last = db.prepare(`SELECT number, client, hash FROM ${STAGED_TABLE} ORDER BY number DESC LIMIT 1`).get()
  return last && { count: Number(last['number']) + 1, client: String(last['client']), hash: String(last['hash']) }
}

/** A member's own copy of the staged parts. It is not part of the state: a member that lacks it builds it again from the table. */
export class Assembly {
  readonly path: string
  readonly client: string
  parts: Parts = NO_PARTS

  constructor(path: string, client: string) {
    this.path = path
    this.client = client
  }

  /** Throws a `damageError` if the table no longer has what was staged. */
  addNext(db: DatabaseSync): void {
    const row = db.prepare(`SELECT hash, bytes FROM ${STAGED_TABLE} WHERE number = ?`).get(BigInt(this.parts.count))
    const bytes = row?.['bytes'] instanceof Uint8Array ? row['bytes'] : new Uint8Array()
    const parts = withPart(this.parts, bytes)
    if (parts.hash !== row?.['hash']) throw damageError(`part ${this.parts.count} of the staged file has changed on this member's disk`)
    appendInSteps(this.path, [bytes])
    this.parts = parts
  }
}
