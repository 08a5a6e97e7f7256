/**
 * Reads rows so that a failing statement throws on every runtime. Deno's `iterate()` ends silently at an error of SQLite, so there
 * `all()` takes its place. But Deno's `all()` restarts its statement for ever if a function throws, so functions fail in another way.
 */
import type { DatabaseSync, SQLInputValue, SQLOutputValue, StatementSync } from 'node:sqlite'
import { scratchDatabase } from './runtime.ts'

type SqlFunction = (...values: SQLOutputValue[]) => SQLInputValue

let isHiding: boolean | undefined
/** Set while `all()` runs, with the error of a function that has failed. */
let reading: { error?: unknown } | undefined

function iterateHidesErrors(): boolean {
  try {
    isHiding ??= scratchDatabase().prepare("SELECT json('{')").iterate().next().done
  } catch {
    isHiding = false
  }
  return isHiding === true
}

/** Runs a statement. On a runtime that hides errors, it reads all rows at once. */
export function everyRow(statement: StatementSync, values: never[]): IteratorObject<unknown> {
  if (!iterateHidesErrors()) return statement.iterate(...values)
  reading = {}
  try {
    return statement.all(...values).values()
  } catch (error) {
    throw reading.error ?? error
  } finally {
    reading = undefined
  }
}

/** Lets the functions that are defined on `db` from now on throw within `everyRow`. */
export function guardFunctions(db: DatabaseSync): void {
  if (!iterateHidesErrors()) return
  const define = db.function.bind(db)
  db.function = (name: string, ...rest: [SqlFunction] | [object, SqlFunction]): void => {
    if (rest.length === 1) define(name, guardedFunction(rest[0]))
    else define(name, rest[0], guardedFunction(rest[1]))
  }
}

function guardedFunction(body: SqlFunction): SqlFunction {
  const guarded: SqlFunction = (...values) => {
    try {
      return body(...values)
    } catch (error) {
      if (reading === undefined) throw error
      reading.error = error
      return {} as never // SQLite has no such value, so it aborts the statement
    }
  }
  return Object.defineProperty(guarded, 'length', { value: body.length }) // the number of arguments in SQL
}
