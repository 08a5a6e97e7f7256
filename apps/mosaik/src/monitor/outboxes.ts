import { shortId } from '@mosaik/core'
import { formatDuration, plural } from '../terminal/units.ts'
import type { Finding, NodeState } from './types.ts'

/** Time after which a row counts as late. A node hands a row over within 5 s. */
const LATE_MS = 30_000

/** Finds the rows of outboxes that are late or were rejected. Only the nodes that have an outbox open report it. */
export function outboxFindings(nodes: readonly Pick<NodeState, 'report'>[]): readonly Finding[] {
  const check = 'outboxes'
  const all = nodes
    .flatMap(({ report }) => [...(report?.databases ?? []), ...(report?.clientOf ?? [])])
    .flatMap(({ collections }) => collections)
  const reported = all.flatMap(({ group, id, name, details }) => {
    const backlog = details?.queue?.outbox
    return backlog === undefined ? [] : { key: group + id, title: name ?? shortId(id), ...backlog }
  })
  const outboxes = [...Map.groupBy(reported, ({ key }) => key).values()]
  const findings = outboxes.flatMap((views) => {
    const late = views.find(({ waitMs }) => waitMs > LATE_MS)
    const misfit = views.find(({ rejected }) => rejected > 0)
    const found: Finding[] = []
    if (late !== undefined)
      found.push({
        check,
        verdict: 'warning',
        text: `the queue ${late.title} has not taken ${plural(late.waiting, 'job')} from its outbox, the first for ${formatDuration(late.waitMs)}`,
        help: "check whether the queue is at its capacity, and whether its database has a leader; the node's log shows the cause",
      })
    if (misfit !== undefined)
      found.push({
        check,
        verdict: 'warning',
        text: `the outbox of ${misfit.title} has rejected ${plural(misfit.rejected, 'row')}`,
        help: 'read the column error of the table mosaik_jobs, then correct or delete those rows',
      })
    return found
  })
  if (findings.length > 0 || outboxes.length === 0) return findings
  const hasHidden = all.some(({ kind, definition }) => kind === 'work-queue' && (definition.hasSecret || definition.validators > 0))
  const limit = hasHidden ? ', but the outbox of a queue with a secret or tickets is not visible' : ''
  return [{ check, verdict: 'ok', text: `no row is late or rejected${limit}` }]
}
