import { isDeepStrictEqual } from 'node:util'
import type { ClientProgram, ClientWrite, Contents } from './client.ts'
import type { RestoreRun } from './run.ts'

/** Time within which a replica has stored that a write is committed, ms. */
const STORED_MS = 1_300

/** When the volumes were copied, and when they were lost, in virtual ms. */
export interface Loss {
  readonly copiedAt: number
  readonly lostAt: number
}

/** Judges the final state of the replicas by the client's calls, and the client's view by that state. */
export function judge(run: RestoreRun, program: ClientProgram, loss: Loss, replicas: readonly Contents[], copy: Contents): void {
  const final = replicas[0] as Contents
  if (![...replicas, copy].every((each) => isDeepStrictEqual(each, final)))
    run.violate('copies-are-equal', `the client shows ${JSON.stringify(copy)}, and the replicas ${JSON.stringify(replicas)}`)

  const acknowledged = program.writes.filter(({ acknowledgedAt }) => acknowledgedAt !== undefined)
  for (const write of acknowledged) {
    if (write.kind === 'increment') continue
    const excuse = excuseOf(run, write, loss)
    if (!(write.kind === 'set' ? final.orders : final.events).includes(write.id)) {
      if (excuse === undefined) run.violate('restores-undo-nothing', `the acknowledged ${write.kind} ${write.id} is missing`)
      else run.count(excuse)
    } else if (run.plan.restored === 2 && isUndone(write, loss)) run.count('writes that a merge has brought back')
  }

  const isIncrement = ({ kind }: ClientWrite): boolean => kind === 'increment'
  const least = acknowledged.filter((write) => isIncrement(write) && excuseOf(run, write, loss) === undefined).length
  const most = program.writes.filter(isIncrement).length
  if (final.balance < least || final.balance > most)
    run.violate('increments-add-up', `the counter is ${final.balance}, and not between ${least} and ${most}`)

  if (!isDeepStrictEqual(program.read, final.events))
    run.violate('readers-skip-nothing', `the loop has yielded ${program.read.join(' ')}, but the topic has ${final.events.join(' ')}`)
  const skipped = final.events.filter((id) => !program.consumed.has(id))
  if (skipped.length > 0) run.violate('readers-skip-nothing', `the consumer has skipped ${skipped.join(' ')}`)
}

/** Whether the copies of the volumes lack a write that was made before the loss. */
function isUndone({ calledAt }: ClientWrite, { copiedAt, lostAt }: Loss): boolean {
  return calledAt >= copiedAt && calledAt <= lostAt
}

function excuseOf(
  { plan }: RestoreRun,
  write: ClientWrite,
  loss: Loss,
): 'lost writes that no other volume had' | 'lost writes of the last second' | undefined {
  if (!isUndone(write, loss)) return undefined
  if (plan.restored === 3) return 'lost writes that no other volume had'
  return plan.restored === 2 && (write.acknowledgedAt as number) > loss.lostAt - STORED_MS ? 'lost writes of the last second' : undefined
}
