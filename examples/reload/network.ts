import { createNetwork } from 'mosaik'
import type { Network } from 'mosaik'

const kept = globalThis as { mosaikNetwork?: Promise<Network> }

/** The process's single node, which is reused when this module is evaluated again. */
export const network: Network = await (kept.mosaikNetwork ??= createNetwork('my-app'))
