import type { VNode } from 'preact'
import type { CallEdge, FunctionEnd } from '../../src/monitor/index.ts'
import type { PageFunction, PageState } from '../../src/ui/types.ts'
import { formatCount, formatLatency, formatList } from '../../src/terminal/units.ts'
import { troubleOfFunction } from '../health.ts'
import { DetailsLink, Failures, StatusLabel } from '../parts.tsx'
import { Rates } from '../rates.tsx'
import { Cause, FactList, Sheet } from './sheet.tsx'

/** Maximum number of rows in each table. */
const MAX_ROWS = 50

export function FunctionDetails({ state, page }: { readonly state: PageFunction; readonly page: PageState }): VNode {
  const { id, handlers, edges, rate, total, latency, isIdempotent } = state
  const notice = page.notices.find(({ about }) => about.kind === 'function' && about.id === id)
  const trouble = troubleOfFunction(state)
  const tone = trouble === undefined ? 'good' : notice?.severity === 'critical' ? 'bad' : 'warn'
  const errors = Object.entries(total?.errors ?? {}).toSorted(([, a], [, b]) => b - a)
  const unlinked = state.callers.filter(({ peerId }) => !edges.some(({ from }) => from === peerId))
  return (
    <Sheet kind="function" title={state.title} state={<StatusLabel tone={tone}>{trouble ?? 'served'}</StatusLabel>}>
      <Cause page={page} kind="function" id={id} />
      <FactList
        facts={{
          Now: rate && `${formatCount(rate.calls)} calls/s, ${formatCount(rate.failed)} failed/s`,
          Latency: latency && `p50 ${formatLatency(latency.p50)}, p99 ${formatLatency(latency.p99)}`,
          'In all':
            total && `${formatCount(total.calls)} calls, ${formatCount(total.failed)} failed, ${formatCount(total.refused)} refusals`,
          Errors: errors.length === 0 ? undefined : errors.map(([code, count]) => <p key={code}>{`${formatCount(count)} × ${code}`}</p>),
          Idempotent: isIdempotent ? 'yes' : undefined,
          'Other callers': unlinked.length === 0 ? undefined : formatList(unlinked.map(({ name }) => name)),
        }}
      />
      <Rates path={`api/trend?function=${id}`} now={page.now} />
      {handlers.length > 0 && <Handlers handlers={handlers} />}
      {edges.length > 0 && <Calls edges={edges} page={page} />}
    </Sheet>
  )
}

function Handlers({ handlers }: { readonly handlers: readonly FunctionEnd[] }): VNode {
  const shown = new Set(handlers.toSorted(byNeed).slice(0, MAX_ROWS))
  return (
    <>
      <table class="handlers">
        <Head names={['Handler']} numbers={['Calls/s', 'Running', 'p99', 'Failed/s']} />
        <tbody>
          {handlers
            .filter((handler) => shown.has(handler))
            .map(({ peerId, name, rate, inflight, concurrency, latency }) => (
              <tr key={peerId}>
                <NodeCell id={peerId} name={name} />
                <td class="number">{rate === undefined ? '–' : formatCount(rate.calls)}</td>
                <td class="number" title={concurrency === undefined ? undefined : `at most ${formatCount(concurrency)}`}>
                  {inflight === undefined ? '–' : formatCount(inflight)}
                </td>
                <td class="number">{latency === undefined ? '–' : formatLatency(latency.p99)}</td>
                <td class="number">
                  <Failures count={rate?.failed} />
                </td>
              </tr>
            ))}
        </tbody>
      </table>
      {handlers.length > MAX_ROWS && <p class="empty">{handlers.length - MAX_ROWS} more, with fewer calls.</p>}
    </>
  )
}

function Calls({ edges, page }: { readonly edges: readonly CallEdge[]; readonly page: PageState }): VNode {
  const names = new Map(page.nodes.map(({ peerId, name }) => [peerId, name]))
  const shown = edges.toSorted(byNeed).slice(0, MAX_ROWS)
  const titleOf = ({ from, to }: CallEdge): string => `${names.get(from)} ${names.get(to)}`
  return (
    <>
      <h3>Who calls whom</h3>
      <table class="calls">
        <Head names={['Caller', 'Handler']} numbers={['Calls/s', 'Failed/s']} />
        <tbody>
          {shown
            .toSorted((a, b) => titleOf(a).localeCompare(titleOf(b)))
            .map(({ from, to, rate }) => (
              <tr key={from + to}>
                <NodeCell id={from} name={names.get(from)} />
                <NodeCell id={to} name={names.get(to)} />
                <td class="number">{rate === undefined ? '–' : formatCount(rate.calls)}</td>
                <td class="number">
                  <Failures count={rate?.failed} />
                </td>
              </tr>
            ))}
        </tbody>
      </table>
      {edges.length > MAX_ROWS && <p class="empty">{edges.length - MAX_ROWS} more, with fewer calls.</p>}
    </>
  )
}

function Head({ names, numbers }: { readonly names: readonly string[]; readonly numbers: readonly string[] }): VNode {
  return (
    <thead>
      <tr>
        {[...names, ...numbers].map((title) => (
          <th key={title} scope="col" class={numbers.includes(title) ? 'number' : ''}>
            {title}
          </th>
        ))}
      </tr>
    </thead>
  )
}

function NodeCell({ id, name }: { readonly id: string; readonly name: string | undefined }): VNode {
  return (
    <td class="party">
      <DetailsLink kind="node" id={id}>
        {name}
      </DetailsLink>
    </td>
  )
}

/** Sorts by failures and then by calls, the highest first. */
function byNeed(a: Pick<CallEdge, 'rate'>, b: Pick<CallEdge, 'rate'>): number {
  return (b.rate?.failed ?? 0) - (a.rate?.failed ?? 0) || (b.rate?.calls ?? 0) - (a.rate?.calls ?? 0)
}
