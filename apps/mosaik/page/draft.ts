/** Converts between a value's JSON and what the user edits. The type is always explicit, and never guessed from the text. */
import type { ValueType } from '../src/ui/display.ts'

export type DraftType = ValueType | 'text with CRLF'

export const DRAFT_TYPES: readonly DraftType[] = ['text', 'text with CRLF', 'number', 'bigint', 'boolean', 'JSON']

export interface Draft {
  readonly type: DraftType
  /** The contents of the input field. A browser keeps no carriage return there. */
  readonly text: string
  /** Set while the type is only a default, which the user may have overlooked. */
  readonly isPreset?: boolean
}

const NUMBER = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:e[+-]?\d+)?$/i
const NOT_FINITE = /^(?:NaN|-?Infinity)$/
/** Matches a control character that an input field would change or hide. */
const HIDDEN = /[^\P{Cc}\n\t]/u

export function draftOf(json: string): Draft {
  const value: unknown = JSON.parse(json)
  if (typeof value === 'string') return draftOfText(value)
  if (typeof value === 'number') return { type: 'number', text: json }
  if (typeof value === 'boolean') return { type: 'boolean', text: json }
  const [[tag, inner] = [], ...others] = Object.entries(value ?? {})
  if (others.length === 0 && tag === '$bigint') return { type: 'bigint', text: String(inner) }
  if (others.length === 0 && tag === '$number') return { type: 'number', text: String(inner) }
  return { type: 'JSON', text: JSON.stringify(value, null, 2) }
}

/** A text with mixed line ends or with control characters is edited as JSON, where they are visible. */
function draftOfText(text: string): Draft {
  // A stored text that looks like another type is a text on purpose.
  if (!HIDDEN.test(text)) return { type: 'text', text, isPreset: otherReadings(text).length === 0 }
  const lines = text.split('\r\n')
  if (lines.every((line) => !line.includes('\n') && !HIDDEN.test(line))) return { type: 'text with CRLF', text: lines.join('\n') }
  return { type: 'JSON', text: JSON.stringify(text) }
}

/** Returns the JSON of a draft. Throws if its text does not fit its type. The server checks a draft of the type `JSON`. */
export function jsonOf({ type, text }: Draft, field: string): string {
  if (type === 'text') return JSON.stringify(text)
  if (type === 'text with CRLF') return JSON.stringify(text.replaceAll('\n', '\r\n'))
  const word = text.trim()
  if (type === 'JSON' && word !== '') return text
  if (type === 'number' && NUMBER.test(word)) return word
  if (type === 'number' && NOT_FINITE.test(word)) return JSON.stringify({ $number: word })
  if (type === 'bigint' && /^-?\d+n?$/.test(word)) return JSON.stringify({ $bigint: word.replace('n', '') })
  if (type === 'boolean' && (word === 'true' || word === 'false')) return word
  const example = { number: '-1.5', bigint: '42', boolean: 'true or false', JSON: '{"a": 1}' }[type]
  throw new Error(
    `the ${field} ${JSON.stringify(word.slice(0, 40))} is not of the type ${type}; write it like ${example}, or choose another type`,
  )
}

/**
 * Returns the types among which the user must choose before a draft is written, or none if there is no doubt. `present` has the
 * types of this field in the collection. There is a doubt if the type is only a default, and either the collection has no such
 * entry, or the input could be another type and the collection does not have only this one.
 */
export function typesToOffer({ type, text, isPreset }: Draft, present: readonly ValueType[]): readonly DraftType[] {
  if (isPreset !== true) return []
  const isOnlyType = present.length > 0 && present.every((each) => each === type)
  const isStranger = present.length > 0 && present.every((each) => each !== type)
  const readings = otherReadings(text, present)
  const isAmbiguous = type === 'text' && !isOnlyType && readings.length > 0
  if (!isStranger && !isAmbiguous) return []
  const all: readonly ValueType[] = [...readings, 'text']
  return all.toSorted((a, b) => Number(present.includes(b)) - Number(present.includes(a)))
}

/** Says how to write an input as a number, if the collection has numbers and the input does not fit that type. */
export function numberHint(text: string, present: readonly ValueType[]): string | undefined {
  if (!present.includes('number') || otherReadings(text).includes('number')) return undefined
  const isNearlyNumber = /^[+-]?(?:\d+\.?\d*|\.\d+)$/.test(text.trim())
  return `To store a number, go back and write ${isNearlyNumber ? Number(text) : 'it like -1.5'}.`
}

/** Returns the types besides text that an input fits. An integer without `n` is offered as a bigint only beside other bigints. */
function otherReadings(text: string, present: readonly ValueType[] = []): readonly ValueType[] {
  const word = text.trim()
  const fits: Readonly<Partial<Record<ValueType, boolean>>> = {
    number: NUMBER.test(word) || NOT_FINITE.test(word),
    bigint: (present.includes('bigint') ? /^-?\d+n?$/ : /^-?\d+n$/).test(word),
    boolean: word === 'true' || word === 'false',
    JSON: /^(?:[[{]|null$)/.test(word) && isJson(word),
  }
  return (Object.keys(fits) as ValueType[]).filter((type) => fits[type])
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text)
    return true
  } catch {
    return false
  }
}
