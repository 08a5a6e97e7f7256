import type { VNode } from 'preact'
import type { StreamEdge } from '../../src/monitor/index.ts'
import type { PageState, PageStream } from '../../src/ui/types.ts'
import { formatBytes, formatCount } from '../../src/terminal/units.ts'
import { runningAmong, streamStatus } from '../health.ts'
import { DetailsLink, displayName, StatusLabel } from '../parts.tsx'
import { Rates } from '../rates.tsx'
import { Cause, FactList, Sheet } from './sheet.tsx'
import { Peek } from './peek.tsx'

const MOST = 50

export function StreamDetails({ stream, page }: { readonly stream: PageStream; readonly page: PageState }): VNode {
  const { id, name, edges, rate, total, producers, consumers } = stream
  const names = new Map([...producers, ...consumers].map(({ peerId, name }) => [peerId, name]))
  const { tone, text } = streamStatus(stream, page.nodes)
  const hasProducers = runningAmong(producers, page.nodes).length > 0
  const sorted = edges.toSorted((a, b) => lostBy(b) - lostBy(a) || (b.rate?.items ?? 0) - (a.rate?.items ?? 0))
  return (
    <Sheet kind="stream" title={displayName(stream)} state={<StatusLabel tone={tone}>{text}</StatusLabel>}>
      <Cause page={page} kind="stream" id={id} />
      <FactList
        facts={{
          Now: rate && `${formatCount(rate.items)} items/s, ${formatBytes(rate.bytes)}/s`,
          'In all': total && `${formatCount(total.items)} items, ${formatCount(total.dropped)} lost`,
        }}
      />
      <Rates path={`api/trend?stream=${id}`} now={page.now} />
      <table>
        <thead>
          <tr>
            <th scope="col">From</th>
            <th scope="col">To</th>
            <th scope="col" class="number">
              Items/s
            </th>
            <th scope="col" class="number">
              Queued
            </th>
            <th scope="col" class="number">
              Lost/s
            </th>
          </tr>
        </thead>
        <tbody>
          {sorted.slice(0, MOST).map((edge) => (
            <tr key={edge.from + edge.to}>
              <td class="party">
                <DetailsLink kind="node" id={edge.from}>
                  {names.get(edge.from)}
                </DetailsLink>
              </td>
              <td class="party">
                <DetailsLink kind="node" id={edge.to}>
                  {names.get(edge.to)}
                </DetailsLink>
              </td>
              <td class="number">{edge.rate === undefined ? '–' : formatCount(edge.rate.items)}</td>
              <td class="number">{formatCount((edge.queued.producer ?? 0) + (edge.queued.consumer ?? 0))}</td>
              <td class="number">{lostBy(edge) > 0 ? <b class="bad">{formatCount(lostBy(edge))}</b> : 0}</td>
            </tr>
          ))}
        </tbody>
      </table>
      {edges.length === 0 && <p class="empty">{hasProducers ? 'No consumers.' : 'No producers.'}</p>}
      {name !== undefined && hasProducers && <Peek id={id} command={stream.command} />}
      {edges.length > MOST && <p class="empty">{edges.length - MOST} more, with less traffic.</p>}
    </Sheet>
  )
}

function lostBy({ rate }: StreamEdge): number {
  return rate?.dropped ?? 0
}
