import { createNetwork, defineMap } from 'mosaik'

async function start() {
  const network = await createNetwork('shop', { env: true })
  const db = network.database('shop')
  return { network, db, visits: db.writer(defineMap<string, number>('visits')) }
}

// Next.js evaluates this module more than once in a process, and again after each change.
const kept = globalThis as { mosaik?: ReturnType<typeof start> }
export const mosaik = () => (kept.mosaik ??= start())
