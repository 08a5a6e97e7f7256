import { subscribe } from 'node:diagnostics_channel'
import type { Server } from 'node:http'
import { createNetwork, defineMap } from 'mosaik'

async function start() {
  // Next.js does not export its HTTP server, but Node.js names it with each request.
  const servers = new Set<Server>()
  subscribe('http.server.request.start', (event) => servers.add((event as { server: Server }).server))
  const drain = () => Promise.all([...servers].map((server) => new Promise((resolve) => server.close(resolve))))

  const network = await createNetwork('shop', { env: true, closeOnSignal: process.env.NEXT_MANUAL_SIG_HANDLE ? { drain } : false })
  const db = network.database('shop')
  return { network, db, visits: db.writer(defineMap<string, number>('visits')) }
}

// Next.js evaluates this module more than once in a process, and again after each change.
const kept = globalThis as { mosaik?: ReturnType<typeof start> }
export const mosaik = () => (kept.mosaik ??= start())
