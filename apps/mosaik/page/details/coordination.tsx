/** The holders of locks and the cursors of topics. They come from the nodes' reports, so the collection is not copied. */
import type { VNode } from 'preact'
import type { CollectionState } from '../../src/monitor/index.ts'
import { formatCount } from '../../src/terminal/units.ts'
import type { PageState } from '../../src/ui/types.ts'
import { DetailsLink } from '../parts.tsx'

type Details = NonNullable<CollectionState['details']>

interface TableProps {
  /** The command that lists all rows. */
  readonly command: string
  readonly page: PageState
}

export function NodeLink({ page, peer }: { readonly page: PageState; readonly peer: string }): VNode {
  const node = page.nodes.find(({ peerId }) => peerId === peer)
  if (node === undefined) return <span title={peer}>…{peer.slice(-6)}</span>
  return (
    <DetailsLink kind="node" id={peer}>
      {node.name}
    </DetailsLink>
  )
}

export function LockTable({ locks, command, page }: TableProps & { readonly locks: NonNullable<Details['locks']> }): VNode {
  const { holding, waiting, requests } = locks
  if (holding + waiting === 0) return <p class="empty">No lock is held.</p>
  return (
    <>
      {requests.length > 0 && (
        <table>
          <thead>
            <tr>
              <th scope="col">lock</th>
              <th scope="col">node</th>
              <th scope="col">state</th>
            </tr>
          </thead>
          <tbody>
            {requests.map(({ lock, peer, mode, token }) => (
              <tr>
                <td class="party">{lock}</td>
                <td class="party">
                  <NodeLink page={page} peer={peer} />
                </td>
                <td>
                  {token === undefined ? 'waiting' : <b>holding</b>}
                  {mode === 'shared' && ', shared'}
                  {token !== undefined && <small class="token">token {token}</small>}
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
      <Omitted count={holding + waiting - requests.length} command={command} />
    </>
  )
}

export function CursorTable({ topic, command, page }: TableProps & { readonly topic: NonNullable<Details['topic']> }): VNode {
  const { cursorCount, cursors } = topic
  if (cursorCount === 0) return <p class="empty">It has no cursors.</p>
  return (
    <>
      {cursors.length > 0 && (
        <table>
          <thead>
            <tr>
              <th scope="col">cursor</th>
              <th scope="col">consumer</th>
              <th scope="col" class="number">
                position
              </th>
              <th scope="col" class="number">
                lag
              </th>
            </tr>
          </thead>
          <tbody>
            {cursors.map(({ name, consumer, position, lag }) => (
              <tr>
                <td class="party">{name}</td>
                <td class="party">{consumer === undefined ? '–' : <NodeLink page={page} peer={consumer} />}</td>
                <td class="number">{position}</td>
                <td class="number">{formatCount(lag)}</td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
      <Omitted count={cursorCount - cursors.length} command={command} />
    </>
  )
}

function Omitted({ count, command }: { readonly count: number; readonly command: string }): VNode | null {
  if (count <= 0) return null
  return (
    <p class="empty">
      {formatCount(count)} not shown; <code>{command}</code> lists all.
    </p>
  )
}
