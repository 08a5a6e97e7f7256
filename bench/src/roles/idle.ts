import { createNetwork } from '@mosaik/node'
import { LISTEN } from '../listen.ts'
import { tell } from './role.ts'

/** A node that listens and does nothing else. */
export async function run(): Promise<void> {
  await createNetwork('bench', { listen: LISTEN, logger: false })
  tell({ type: 'ready' })
}
