/** A replica on disk, in a process of its own. It starts in step with its peers, and reports on its writes. */
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { issueJwt, jwtValidator, publicJwtKey } from '@mosaik/core/jwt'
import { createNetwork, defineMap } from '@mosaik/node'
import { attest, type CollateralSource, createCollateralStore, teeValidator } from '@mosaik/tee'
import { createMockTee } from '@mosaik/tee/testing'

const { vendor, dataDir, writeMs } = JSON.parse(process.argv[2]!)
const network = await createNetwork('admission', { listen: ['127.0.0.1:0'], zeroConfig: false, replicas: 3, dataDir, logger: false })
const report = { tickets: 0, fetches: 0, writes: 0, longestMs: 0, lostBonds: 0, errors: [] as string[] }

async function attestWithColdCollateral() {
  const measurements = { rtmr1: 'a1'.repeat(48) }
  const { provider, roots, collateral } = createMockTee({ vendor: Buffer.from(vendor, 'hex'), measurements })
  const fetch: CollateralSource['fetch'] = async (evidence) => {
    await sleep(1_000)
    report.fetches++
    return collateral.find(evidence)!
  }
  await attest(network.discovery, { provider })
  return teeValidator({ tdx: { measurements, roots }, collateral: await createCollateralStore({ sources: [{ platform: 'tdx', fetch }] }) })
}

async function keepEarlyJwts() {
  const key = { alg: 'EdDSA', key: new Uint8Array(32).fill(1) } as const
  await network.discovery.keepTicket(() => {
    const issuedAt = Date.now() + 2_000
    report.tickets++
    return issueJwt({ key, peer: network.local.id, issuedAt, notBefore: issuedAt, expiresIn: '10s' })
  })
  return jwtValidator({ keys: [publicJwtKey(key)] })
}

/** Resolves with the values of all members, once each has sent one. */
async function exchange(value: object | string) {
  process.send!(value)
  return (await once(process, 'message'))[0]
}

process.on('disconnect', () => process.exit())
const [address] = network.local.addresses
for (const other of await exchange(address!)) if (other !== address) network.discovery.dial(other)
await network.discovery.endpoint.connections.until(({ size }) => size === 2)
await exchange('connected')
const db = network.database('shop', { requireTicket: await (vendor === undefined ? keepEarlyJwts() : attestWithColdCollateral()) })
const counts = db.writer(defineMap<string, number>('counts'))
await Promise.all([network.ready(), db.group.bonds.until(({ length }) => length === 2)])
await exchange('ready')
void db.group.bonds.until(({ length }) => length < 2).then(() => report.lostBonds++)
const end = performance.now() + writeMs
do {
  const began = performance.now()
  await counts.increment('writes').catch((error: unknown) => report.errors.push(String(error)))
  report.writes++
  report.longestMs = Math.max(report.longestMs, performance.now() - began)
  await sleep(50)
} while (performance.now() < end)
await exchange('written')
await exchange({ ...report, stored: await counts.fetch('writes') })
