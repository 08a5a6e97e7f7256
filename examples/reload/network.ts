import { createNetwork } from 'mosaik'
import type { Network } from 'mosaik'

const kept = globalThis as { mosaikNetwork?: Promise<Network> }

/** One node for the process, however often this module is evaluated. */
export const network: Network = await (kept.mosaikNetwork ??= createNetwork('my-app'))
