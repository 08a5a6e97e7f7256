import type { VNode } from 'preact'
import type { StreamEdge } from '../../src/monitor/index.ts'
import type { PageStream, Picture } from '../../src/ui/types.ts'
import { bytes, count } from '../../src/terminal/units.ts'
import { Link, State, titleOf } from '../parts.tsx'
import { Rates } from '../rates.tsx'
import { Cause, Facts, Sheet } from './sheet.tsx'
import { Peek } from './peek.tsx'

const MOST = 50

export function StreamDetails({ stream, picture }: { readonly stream: PageStream; readonly picture: Picture }): VNode {
  const { id, name, edges, rate, total, producers, consumers } = stream
  const names = new Map([...producers, ...consumers].map(({ peerId, name }) => [peerId, name]))
  const isLosing = picture.notices.some(({ about }) => about.id === id)
  const sorted = edges.toSorted((a, b) => lostBy(b) - lostBy(a) || (b.rate?.items ?? 0) - (a.rate?.items ?? 0))
  return (
    <Sheet
      kind="stream"
      title={titleOf(stream)}
      state={<State tone={isLosing ? 'bad' : 'good'}>{isLosing ? 'loses items' : 'flows'}</State>}
    >
      <Cause picture={picture} kind="stream" id={id} />
      <Facts
        facts={{
          Now: rate && `${count(rate.items)} items/s, ${bytes(rate.bytes)}/s`,
          'In all': total && `${count(total.items)} items, ${count(total.dropped)} lost`,
        }}
      />
      <Rates path={`api/trend?stream=${id}`} now={picture.now} />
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
              <td>
                <Link kind="node" id={edge.from}>
                  {names.get(edge.from)}
                </Link>
              </td>
              <td>
                <Link kind="node" id={edge.to}>
                  {names.get(edge.to)}
                </Link>
              </td>
              <td class="number">{edge.rate === undefined ? '–' : count(edge.rate.items)}</td>
              <td class="number">{count((edge.queued.producer ?? 0) + (edge.queued.consumer ?? 0))}</td>
              <td class="number">{lostBy(edge) > 0 ? <b class="bad">{count(lostBy(edge))}</b> : 0}</td>
            </tr>
          ))}
        </tbody>
      </table>
      {edges.length === 0 && <p class="empty">{producers.length === 0 ? 'Nobody sends.' : 'Nobody listens.'}</p>}
      {name !== undefined && producers.length > 0 && <Peek id={id} />}
      {edges.length > MOST && <p class="empty">{edges.length - MOST} more, with less traffic.</p>}
    </Sheet>
  )
}

function lostBy({ rate }: StreamEdge): number {
  return rate?.dropped ?? 0
}
