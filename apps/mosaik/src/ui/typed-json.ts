import { MosaikError } from '@mosaik/node'
import { parseJson, toJson } from '../data/values.ts'

/** Matches the field names with which `toJson` writes the types that JSON lacks. */
const TAG = /^\$(?:bigint|number|bytes|date|map|set|undefined|object|(?:Big)?(?:Int|Uint|Float)\d+(?:Clamped)?Array)$/

/**
 * Parses JSON from an editor. Unlike `parseJson`, it throws `ERR_INVALID_DATUM` for a tag whose contents do not fit it, as in
 * `{"$bigint": "1.5"}`. The user has meant that type, and would get a plain object.
 */
export function parseTyped(text: string): unknown {
  const value = parseJson(text)
  checkTags(JSON.parse(text))
  return value
}

function checkTags(json: unknown): void {
  if (typeof json !== 'object' || json === null) return
  const [name = '', ...others] = Object.keys(json)
  const isTagged = others.length === 0 && TAG.test(name)
  const { $object: escaped } = json as { readonly $object?: unknown }
  const isEscaped = isTagged && typeof escaped === 'object' && escaped !== null
  if (isTagged && !isEscaped && isReadAsObject(json)) {
    const shown = JSON.stringify(json).slice(0, 60)
    const message = `${shown} is not a valid ${name}; correct it, or wrap it in {"$object": …} to store a plain object`
    throw new MosaikError('ERR_INVALID_DATUM', message)
  }
  for (const inner of Object.values(isEscaped ? escaped : json)) checkTags(inner)
}

function isReadAsObject(json: object): boolean {
  const written = toJson(parseJson(JSON.stringify(json)))
  return typeof written === 'object' && written !== null && '$object' in written
}
