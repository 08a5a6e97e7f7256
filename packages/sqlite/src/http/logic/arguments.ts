import { isTableFromQuery, masked, parameterSlots, withoutParameters } from '../../logic/sql-text.ts'
import { statementsIn } from '../../sql/logic/scanned-texts.ts'
import { MAX_PARAMETERS } from '../../sql/wire/messages.ts'
import type { GivenStep } from '../wire/requests.ts'
import { ProtocolError } from './errors.ts'

/** Returns the error for a parameter that `openSql` would bind to NULL. It refuses a missing name itself. */
export function missingArgument(text: string, args: GivenStep['args']): Error | undefined {
  if (!/[?:@$#]/.test(text)) return undefined
  for (const { sql } of statementsIn(text)) {
    if (!takesArguments(sql)) continue
    const slots = parameterSlots(sql, MAX_PARAMETERS)
    if (Array.isArray(args) && args.length < slots.length)
      return invalid(`the statement has ${slots.length} parameters and ${args.length} arguments; pass one for each`)
    if (!Array.isArray(args) && slots.some((name) => name === null || name.startsWith('?')))
      return invalid('the statement has a parameter without a name; pass args as a list')
  }
  return undefined
}

/**
 * EXPLAIN needs no arguments. In the other statements that are left out, SQLite refuses a parameter itself, or passes it to a virtual
 * table as text. It also refuses a prefix without a name, as in `a::text`.
 */
function takesArguments(sql: string): boolean {
  const isBound = /^(?:SELECT|VALUES|WITH|INSERT|REPLACE|UPDATE|DELETE)\b/i.test(sql) || isTableFromQuery(sql)
  return isBound && !/[:@#]/.test(masked(withoutParameters(sql)))
}

const invalid = (message: string): Error => new ProtocolError('ARGS_INVALID', message)
