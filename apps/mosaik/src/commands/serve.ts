import { Argument, hostAndPort, Option, type ProgramCommand } from '@mosaik/cli'
import { prepareSqlServer, type SqlServeFlags } from '../data/sql/server.ts'
import { invalidOption } from '../errors.ts'
import { loadSetup } from '../setup.ts'
import { createScreen } from '../terminal/screen.ts'
import { sanitize } from '../terminal/text.ts'

interface ServeOptions extends SqlServeFlags {
  readonly names: readonly string[]
  readonly collectionSecret?: string
  readonly setup?: string
}

export const serve: ProgramCommand<ServeOptions> = {
  name: 'serve',
  description: 'Runs a replica of databases without an application. It stores them in MOSAIK_DATA_DIR.',
  operands: [new Argument('[names...]', 'names of the databases of collections; optional with --sql')],
  flags: [
    new Option('--collection-secret <text>', 'the secret of these databases; safer as an environment variable'),
    new Option('--sql <address>', "also run SQLite, for libSQL's clients with MOSAIK_SQL_TOKEN; a port alone means loopback").argParser(
      hostAndPort,
    ),
    new Option('--group-secret <text>', 'the key of the SQLite database; safer as an environment variable'),
    new Option('--sql-restore <file>', 'a backup or SQLite file with which a new SQLite database starts'),
  ],
  async main({ options, output, signal, logger, connect }) {
    const { networkId, names, peers, collectionSecret: secret } = options
    if (names.length === 0 && options.sql === undefined)
      throw invalidOption('no database was specified; pass its name, or --sql with a port')
    if (networkId === undefined) throw invalidOption('no network was specified; pass its name with --network-id or MOSAIK_NETWORK_ID')
    const setup = options.setup === undefined ? undefined : await loadSetup(options.setup)
    const openSqlServer = await prepareSqlServer(options, setup)
    const { bullmqBackend } = await import('@mosaik/adapters/bullmq') // the other commands start faster without it
    const screen = createScreen(output, options)
    // With the option `bootstrap`, the node listens on the port that the others dial, as an application does.
    const { network, metricsUrl } = await connect({ client: false, bootstrap: peers, discovery: { bootstrap: [] } })
    // Nothing is awaited before the databases are open, because until then /readyz would report a ready node.
    const databases = names.map((name) => {
      const given = { ...(secret !== undefined && { secret }), ...setup?.options?.(name), client: false }
      return network.database(name, given)
    })
    await using sql = openSqlServer?.(network)
    for (const db of databases) bullmqBackend(db, { rulesOnly: true }) // this replica runs BullMQ's rules for its clients
    await setup?.start?.(network)
    const url = await sql?.listen()
    if (network.groups.describe().some(({ store }) => !store.durable))
      logger.warn('this replica keeps its data only in memory; set MOSAIK_DATA_DIR')
    screen.line(`peer     ${network.local.id}`)
    for (const address of network.local.addresses) screen.line(`address  ${address}`)
    if (metricsUrl !== undefined) screen.line(`metrics  ${metricsUrl}`)
    if (url !== undefined) screen.line(`sql      ${url}`)
    await network.ready({ signal })
    output.event('ready', { databases: [...names], ...(url !== undefined && { sql: url }) })
    screen.line(`Serving ${sanitize([...names, ...(sql === undefined ? [] : ['SQLite'])].join(', '))}. Ctrl+C hands over and leaves.`)
    // These waits end only with the request to stop, or with the error of a database that has failed on this node.
    const groups = [...databases, ...(sql === undefined ? [] : [sql.client])].map(({ group }) => group)
    await Promise.all(groups.map(async ({ members }) => await members?.until(() => false, { signal })))
  },
}
