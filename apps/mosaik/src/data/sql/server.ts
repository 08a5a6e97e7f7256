/** The database and the HTTP server of `mosaik serve --sql`. */
import { once } from 'node:events'
import { createServer, type RequestListener, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { HostAndPort } from '@mosaik/cli'
import { warnOnce } from '@mosaik/core/internal'
import { groupKey, MosaikError, type Network } from '@mosaik/node'
import type { SqlClient } from '@mosaik/sqlite'
import { checkedTokenLists } from '@mosaik/sqlite/internal'
import { invalidOption } from '../../errors.ts'
import type { Setup } from '../../setup.ts'

/** An idle connection outlasts that of a balancer, which could otherwise send a request into one that is closing. */
const TIMEOUTS = { keepAliveTimeout: 120_000, headersTimeout: 10_000, connectionsCheckingInterval: 2_000 }
const TOKEN_VARIABLES = { write: 'MOSAIK_SQL_TOKEN', read: 'MOSAIK_SQL_READ_TOKEN' }
const MAX_CONNECTIONS = 8_192
/** Time that running requests get after the request to stop, ms. The program closes its network after 1 s. */
const DRAIN_MS = 900

export interface SqlServeFlags {
  readonly sql?: HostAndPort
  readonly groupSecret?: string
  readonly sqlRestore?: string
}

export interface SqlServer extends AsyncDisposable {
  readonly client: SqlClient
  /** Returns the URL. */
  listen(): Promise<string>
}

/** Checks the flags before a node starts. The returned function opens the database at once. Undefined without `--sql`. */
export async function prepareSqlServer(
  { sql: at, groupSecret, sqlRestore }: SqlServeFlags,
  setup: Setup | undefined,
): Promise<((network: Network) => SqlServer) | undefined> {
  if (at === undefined && sqlRestore !== undefined)
    throw invalidOption('--sql-restore has no effect without --sql; pass --sql with a port too')
  if (at === undefined) return undefined
  if (groupSecret === undefined)
    throw invalidOption('--sql needs the key of the database; start all replicas with the same --group-secret or MOSAIK_CLI_GROUP_SECRET')
  const tokens = { write: tokensIn(TOKEN_VARIABLES.write), read: tokensIn(TOKEN_VARIABLES.read) }
  checkedTokenLists(TOKEN_VARIABLES, tokens)
  // The other commands also run where `node:sqlite` does not.
  const [{ openSql }, { sqlHandler }] = await Promise.all([import('@mosaik/sqlite'), import('@mosaik/sqlite/http')])
  return (network) => {
    const requireTicket = setup?.options?.('sql')?.requireTicket ?? []
    const restore = sqlRestore === undefined ? undefined : { from: sqlRestore }
    const client = openSql(network, { key: groupKey(groupSecret), requireTicket, restore })
    const server = serverOf(sqlHandler(client, { token: tokens.write, readToken: tokens.read }), network)
    return { client, listen: () => listen(server, at), [Symbol.asyncDispose]: () => drain(server, network) }
  }
}

function tokensIn(variable: string): string[] | undefined {
  const list = process.env[variable]
  return list === undefined || list === '' ? undefined : list.split(',').map((text) => text.trim())
}

function serverOf(handler: RequestListener, { discovery }: Network): Server {
  const { logger } = discovery.endpoint
  const server = createServer(TIMEOUTS, (request, response) => {
    response.on('close', () => server.listening || server.closeIdleConnections())
    handler(request, response)
  })
  server.maxConnections = MAX_CONNECTIONS
  return server.on('drop', () =>
    warnOnce(logger, `the SQL port has ${MAX_CONNECTIONS} connections, and closes further ones; let the clients share theirs`),
  )
}

async function listen(server: Server, { host, port }: HostAndPort): Promise<string> {
  await once(server.listen(port, host === '' ? undefined : host), 'listening').catch((cause: Error) => {
    throw new MosaikError('ERR_LISTEN', `--sql cannot listen (${cause.message}); pass another port`, { cause })
  })
  const bound = server.address() as AddressInfo
  return `http://${bound.family === 'IPv6' ? `[${bound.address}]` : bound.address}:${bound.port}`
}

async function drain(server: Server, network: Network): Promise<void> {
  const passed = network.functions.drain?.() // the handler then rolls back its transactions
  const timer = setTimeout(() => server.closeAllConnections(), DRAIN_MS)
  await Promise.all([passed, new Promise((resolve) => server.close(resolve))])
  clearTimeout(timer)
}
