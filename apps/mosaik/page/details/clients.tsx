import type { VNode } from 'preact'
import { summarizeClients, troubleOfClient } from '../../src/monitor/clients.ts'
import type { ClientState } from '../../src/monitor/index.ts'
import { formatCount } from '../../src/terminal/units.ts'
import { DetailsLink } from '../parts.tsx'

const MOST = 10

/** Counts the clients of each replica, and lists the first clients, which are those that wait or are slow. */
export function ClientTable({ clients }: { readonly clients: readonly ClientState[] }): VNode | null {
  if (clients.length === 0) return null
  return (
    <>
      <h3>Clients</h3>
      <p class="note">{summarizeClients(clients)}</p>
      <table>
        <thead>
          <tr>
            <th scope="col">Client</th>
            <th scope="col">Replica</th>
            <th scope="col" class="number">
              Behind by
            </th>
          </tr>
        </thead>
        <tbody>
          {clients.slice(0, MOST).map((client) => (
            <tr key={client.peerId + client.group}>
              <td class="party">
                <DetailsLink kind="node" id={client.peerId}>
                  {client.name}
                </DetailsLink>
                <p class="note">{troubleOfClient(client)}</p>
              </td>
              <td>{client.replica?.name ?? 'none'}</td>
              <td class="number">{client.lag === undefined ? '–' : formatCount(client.lag)}</td>
            </tr>
          ))}
        </tbody>
      </table>
      {clients.length > MOST && <p class="empty">{clients.length - MOST} more. The search finds each of them.</p>}
    </>
  )
}
