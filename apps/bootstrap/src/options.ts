import { Option } from '@mosaik/cli'
import type { CommandLine, ConnectionOptions } from '@mosaik/cli'

/** The options from the command line and the environment. */
export interface BootstrapProgramOptions extends ConnectionOptions {
  /**
   * Whether to serve as a circuit relay for nodes that cannot be dialled. Ignored if this node itself uses `relays`.
   */
  readonly relay: boolean
}

export const bootstrapCommand: CommandLine = {
  name: 'mosaik-bootstrap',
  description:
    'Runs a node that others dial first: it introduces peers to each other, serves the DHT, and relays for nodes that cannot be dialled.',
  flags: [new Option('--no-relay', 'do not relay for other nodes')],
  defaults: { tags: ['bootstrap'] },
}
