import { shortId } from '@mosaik/core'
import { warningTime } from '@mosaik/core/internal'
import { formatDuration, formatList, plural } from '../terminal/units.ts'
import type { Finding, NodeState } from './types.ts'

/** Compares the policies of each group's members and clients. */
export function policyFindings(nodes: readonly NodeState[]): readonly Finding[] {
  const check = 'policies'
  const uses = nodes.flatMap(({ name: node, report }) => [
    ...(report?.groups ?? []).map(({ id, name, policy }) => ({ node, id, name, policy })),
    ...(report?.clientOf ?? []).map(({ group: id, name, policy }) => ({ node, id, name, policy })),
  ])
  const groups = [...Map.groupBy(uses, ({ id }) => id)].filter(([, users]) => users.some(({ policy }) => policy !== undefined))
  const findings = groups.flatMap(([id, users]): readonly Finding[] => {
    const variants = Map.groupBy(users, ({ policy }) => policy ?? 'unknown')
    if (variants.size === 1) return []
    const title = users.find(({ name }) => name !== undefined)?.name ?? shortId(id)
    const items = Array.from(variants, ([policy, those]) => `${policy} on ${formatList(those.map(({ node }) => node))}`)
    const verb = variants.size === 2 && variants.has('unknown') ? 'may have' : 'have'
    const help = variants.has('unknown')
      ? 'a node reports its policy from release 0.9 on, if its validator has an id'
      : 'give all of them the same keys, images and options before the next step of a change'
    return [{ check, verdict: 'warning', text: `the nodes of ${title} ${verb} different policies: ${items.join('; ')}`, help }]
  })
  if (findings.length > 0 || groups.length === 0) return findings
  return [{ check, verdict: 'ok', text: `${plural(groups.length, 'group')}, each with one policy on all nodes that report` }]
}

/** Finds the tickets that have expired or are about to, by the clocks of their nodes. */
export function ticketFindings(nodes: readonly NodeState[]): readonly Finding[] {
  const check = 'tickets'
  const all = nodes.flatMap(({ name, report }) => (report?.ticket === undefined ? [] : { name, at: report.at, ...report.ticket }))
  const findings = all
    .filter((ticket) => ticket.at > warningTime(ticket))
    .map(({ name, at, expiresAt }): Finding => ({
      check,
      verdict: expiresAt > at ? 'warning' : 'problem',
      text: `a ticket of ${name} ${expiresAt > at ? `expires in ${formatDuration(expiresAt - at)}` : `expired ${formatDuration(at - expiresAt)} ago`}`,
      help: "check the issuer and the node's log; renew a ticket with keepTicket, and remove one that is no longer needed",
    }))
  if (findings.length > 0 || all.length === 0) return findings
  return [{ check, verdict: 'ok', text: `${plural(all.length, 'node')} with tickets, none about to expire` }]
}
