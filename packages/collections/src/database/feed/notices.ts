/** Checks what a client sends to its feed. A replica keeps these values, and uses them later while it applies commands. */
import { type CanonicalValue, MosaikError } from '@mosaik/core'
import type { FeedHello, Notice } from './records.ts'

type Test = (value: unknown) => boolean

/** Longest name or address of a collection, in characters. No valid one comes near it, and a note between members can carry it. */
const MAX_ADDRESS = 8_192

const isText: Test = (value) => typeof value === 'string'
const isAddress: Test = (value) => typeof value === 'string' && value.length <= MAX_ADDRESS
const areTexts: Test = (value) => Array.isArray(value) && value.every(isText)

/** The fields of each notice after its type. */
const FIELDS = new Map<unknown, readonly Test[]>(
  Object.entries({
    copy: [Number.isSafeInteger, isAddress],
    excerpt: [Number.isSafeInteger, isAddress, areTexts, Number.isSafeInteger],
    follow: [Number.isSafeInteger, areTexts, areTexts, Number.isSafeInteger],
    end: [Number.isSafeInteger],
    hurry: [],
  } satisfies Record<Notice[0], readonly Test[]>),
)

/** Throws `ERR_PROTOCOL` if the notice is malformed. Like `end`, a notice of a later release needs only the number of a subscription. */
export function checkedNotice(given: CanonicalValue): Notice {
  if (!Array.isArray(given)) throw malformed('notice')
  const fields = FIELDS.get(given[0]) ?? [Number.isSafeInteger]
  if (!fields.every((fits, i) => fits(given[i + 1]))) throw malformed('notice')
  return given as unknown as Notice
}

/** Throws `ERR_PROTOCOL` if the hello is malformed. */
export function checkedHello(given: CanonicalValue): FeedHello {
  const [complete, others] = Array.isArray(given) ? given : []
  if (!Array.isArray(complete) || !Array.isArray(others)) throw malformed('hello')
  if (complete.some((each) => checkedNotice(each)[0] !== 'copy')) throw malformed('hello')
  if (new Set(complete.map(([, id]: readonly unknown[]) => id)).size < complete.length) throw malformed('hello')
  return [complete as FeedHello[0], others.map(checkedNotice)]
}

function malformed(what: string): MosaikError {
  return new MosaikError('ERR_PROTOCOL', `the client has sent a malformed ${what} to its feed`)
}
