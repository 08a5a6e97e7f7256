import { createNetwork, defineFunction } from 'mosaik'
import { attest, teeValidator } from 'mosaik/tee'
import { createMockTee } from 'mosaik/tee/testing'

const measurements = { rtmr1: 'a1'.repeat(48) }
const tee = createMockTee({ measurements }) // stands in for the processor and its vendor
const Score = defineFunction<string, number>('score')

// The guest publishes its evidence, and serves the function.
await using guest = await createNetwork('tutorial', { zeroConfig: 'machine' })
await using _attestation = await attest(guest.discovery, { provider: tee.provider })
guest.functions.serve(Score, (record) => record.length)

// The client sends its input only to a handler whose evidence passes the policy.
await using client = await createNetwork('tutorial', { zeroConfig: 'machine' })
const validator = teeValidator({ id: 'guests', tdx: { measurements, roots: tee.roots }, collateral: tee.collateral })
console.log(await client.functions.caller(Score, { requireTicket: validator }).call('a private record'))
