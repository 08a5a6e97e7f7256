import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { Argument, Option, type ProgramCommand } from '@mosaik/cli'
import type { DatabaseOptions, Network } from '@mosaik/node'
import { invalidOption } from '../errors.ts'
import { createScreen } from '../terminal/screen.ts'
import { sanitize } from '../terminal/text.ts'

interface ServeOptions {
  readonly names: readonly string[]
  readonly collectionSecret?: string
  readonly setup?: string
}

/** The exports of the module that `--setup` names. */
interface Setup {
  options?(name: string): DatabaseOptions | undefined
  /** Runs once the databases are open. It may give the node its tickets. */
  start?(network: Network): unknown
}

export const serve: ProgramCommand<ServeOptions> = {
  name: 'serve',
  description: 'Runs a replica of databases without an application. It stores them in MOSAIK_DATA_DIR.',
  operands: [new Argument('<names...>', 'names of the databases')],
  flags: [
    new Option('--collection-secret <text>', 'the secret of these databases; safer as an environment variable'),
    new Option('--setup <file>', 'module that exports options(name), such as requireTicket, or start(network), to add tickets'),
  ],
  async main({ options, output, signal, logger, connect }) {
    const { networkId, names, peers, collectionSecret: secret } = options
    if (networkId === undefined) throw invalidOption('no network was specified; give its name with --network-id or MOSAIK_NETWORK_ID')
    const setup = options.setup === undefined ? undefined : await loadSetup(options.setup)
    const screen = createScreen(output, options)
    // With the option `bootstrap`, the node listens on the port that the others dial, as an application does.
    const { network, metricsUrl } = await connect({ client: false, bootstrap: peers, discovery: { bootstrap: [] } })
    // Nothing is awaited before the databases are open, because until then /readyz would report a ready node.
    const databases = names.map((name) =>
      network.database(name, { ...(secret !== undefined && { secret }), ...setup?.options?.(name), client: false }),
    )
    await setup?.start?.(network)
    if (network.groups.describe().some(({ store }) => !store.durable))
      logger.warn('this replica keeps its data only in memory; set MOSAIK_DATA_DIR')
    screen.line(`peer     ${network.local.id}`)
    for (const address of network.local.addresses) screen.line(`address  ${address}`)
    if (metricsUrl !== undefined) screen.line(`metrics  ${metricsUrl}`)
    await network.ready({ signal })
    output.event('ready', { databases: [...names] })
    screen.line(`Serving ${sanitize(names.join(', '))}. Ctrl+C hands over and leaves.`)
    // These waits end only with the request to stop, or with the error of a database that has failed on this node.
    await Promise.all(databases.map(({ group }) => group.members.until(() => false, { signal })))
  },
}

async function loadSetup(file: string): Promise<Setup> {
  const loaded = (await import(pathToFileURL(resolve(file)).href).catch((error: unknown) => {
    throw invalidOption(`--setup ${file} cannot be loaded: ${error instanceof Error ? error.message : String(error)}`)
  })) as Setup
  const exported = [typeof loaded.options, typeof loaded.start].filter((type) => type !== 'undefined')
  if (exported.length > 0 && exported.every((type) => type === 'function')) return loaded
  throw invalidOption(`--setup ${file} must export the function options(name), start(network), or both`)
}
