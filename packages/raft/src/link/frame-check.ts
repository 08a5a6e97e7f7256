/**
 * Checks what a replica sends to its client. The client keeps these values, and reads them later in timers, where an exception would
 * end the process. An exception from here only ends the link.
 */
import { bytes, count, flag, listOf, malformed, maybe, optional, peerIdShape, type Shape, struct, text } from '../wire/shape.ts'
import type { Outcome, ReplicaFrame } from './wire.ts'

/** A sentence for the user. Only the size of the frame limits it. */
const sentence: Shape<string> = (value, what) => {
  if (typeof value !== 'string') throw malformed(what)
  return value
}

const list: Shape<readonly unknown[]> = (value, what) => {
  if (!Array.isArray(value)) throw malformed(what)
  return value
}

/** A later version may append items. */
function tuple(...shapes: readonly Shape<unknown>[]): Shape<unknown> {
  return (value, what) => shapes.map((shape, i) => shape(list(value, what)[i], `${what}[${i}]`))
}

const failureShape = tuple(sentence, sentence)

const statusShape = struct({
  lineage: maybe(text),
  parent: maybe(text),
  fork: maybe(count),
  uncommitted: optional(tuple(count, count)),
  forks: optional(listOf(tuple(text, count, count, count), Infinity)),
  leader: maybe(peerIdShape),
  missing: maybe(sentence),
  term: count,
  level: count,
  rulesVersion: optional(count),
  isFull: flag,
  members: listOf(struct({ peerId: peerIdShape, incarnation: text, standing: text }), Infinity),
})

/** Throws `ERR_PROTOCOL` if the frame is malformed. Its changes are left to the sink, which applies them at once. */
export function checkFrame([index, term, status, , outcomes, pingedAt = null, hash = null]: ReplicaFrame): void {
  count(index, 'index')
  count(term, 'term')
  if (status !== null) statusShape(status, 'status')
  if (pingedAt !== null && typeof pingedAt !== 'number') throw malformed('time of the ping')
  if (hash !== null && typeof hash !== 'number') throw malformed('hash')
  checkOutcomes(outcomes)
}

export function checkOutcomes(outcomes: readonly Outcome[]): void {
  list(outcomes, 'outcomes')
  for (const outcome of outcomes) {
    list(outcome, 'outcome')
    if (outcome[0] === 'opened' || outcome[0] === 'expired') text(outcome[2], 'session')
    else if (outcome[0] === 'reply') {
      count(outcome[2], 'number of a call')
      count(outcome[3], 'index of a call')
      if (!Array.isArray(outcome[4])) bytes(outcome[4], 'reply')
    } else if (outcome[0] === 'refused') {
      count(outcome[2], 'number of a call')
      failureShape(outcome[3], 'failure')
    } else if (outcome[0] === 'answer') {
      count(outcome[2], 'id of a read')
      if (outcome[4] !== null) failureShape(outcome[4], 'failure')
    }
  }
}
