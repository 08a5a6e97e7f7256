import { createNetwork, defineMap, defineStream } from 'mosaik'
import type { Network } from 'mosaik'
import { attest, createCollateralStore, intelPcs, ownPolicy, teeValidator, tsmProvider } from 'mosaik/tee'
import { createMockTee } from 'mosaik/tee/testing'

// A TDX guest produces its own evidence. Other machines use a mock, which is trusted only because its root is listed below.
const mock = createMockTee({ measurements: { rtmr1: 'a1'.repeat(48) } })
const hardware = await tsmProvider().catch(() => undefined)
const provider = hardware?.platform === 'tdx' ? hardware : mock.provider
const isMock = provider === mock.provider
console.log(isMock ? 'no TDX here: a mock takes its place' : 'this host is a TDX guest')

// The policy accepts peers that run the same program as this guest.
const sameProgram = await ownPolicy(provider, isMock ? { roots: mock.roots } : {})
await using fetched = await createCollateralStore({ sources: isMock ? [] : [intelPcs()] })
const onlyOurs = teeValidator({
  id: 'guests',
  ...sameProgram,
  collateral: isMock ? mock.collateral : fetched,
  recheck: '1s', // detects a revocation quickly; the default is an hour
})
const Secrets = defineStream<string>('secrets')
const Prices = defineMap<string, number>('prices', undefined, { requireTicket: onlyOurs })

await using one = await createNetwork('tee', { zeroConfig: 'machine' })
const join = (): Promise<Network> => createNetwork('tee', { zeroConfig: 'machine' })
await using two = await join()
await using stranger = await join()
const options = isMock ? { provider } : { provider, collateral: fetched }
await using _one = await attest(one.discovery, options)
await using _two = await attest(two.discovery, options)

// 1. A stream that only our image may read.
const producer = one.streams.produce(Secrets, { requireTicket: onlyOurs })
const consumer = two.streams.consume(Secrets)
await producer.send('for guests only')
console.log('stream:', await consumer.receive())

// 2. A map that only guests with the same image replicate.
const prices = one.collections.writer(Prices)
const { version } = await prices.set('ETH', 3200)
const copy = two.collections.reader(Prices)
await copy.when.reaches(version)
console.log('map: ETH is', copy.get('ETH'))
// A member leaves before its ticket ends. Otherwise the others drop it, with a warning.
await copy.close()
await prices.close()

// 3. A stranger has genuine hardware but runs a different program.
const other = createMockTee({ vendor: mock.vendor, measurements: { rtmr1: 'b2'.repeat(48) } })
await using shown = await attest(stranger.discovery, { provider: other.provider })
try {
  onlyOurs.validate(shown.ticket.value.data, { peerId: stranger.local.id, networkId: stranger.id, now: Date.now() })
} catch (error) {
  console.log('stranger:', (error as { value: { reason: string } }).value.reason)
}

// 4. The vendor revokes a machine's certificate. Only a mock can do that on request.
if (isMock) {
  const channel = producer.consumers[0]
  mock.revoke()
  console.log('revoked:', (await channel?.closed)?.name)
}

// Prints:
// …
// stream: for guests only
// map: ETH is 3200
// stranger: wrong-measurement
// revoked: NotAllowed
