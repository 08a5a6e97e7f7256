import { expect, it } from 'vitest'
import { HostProber } from '../src/net/host-prober.ts'
import { simWorld } from '../src/testing/index.ts'

/** A host with two addresses, whose path the test changes. */
async function probedHost(roundTrip: number) {
  const world = simWorld({ seed: 1 })
  const endpoint = await world.endpoint('probes')
  const path = { open: ['udp', 'tcp'], lost: 0, received: 0 }
  const prober = new HostProber({
    clock: endpoint.clock,
    addresses: () => ['udp', 'tcp'],
    probe: (address, onResponse) => void (path.open.includes(address) && path.lost-- <= 0 && endpoint.clock.after(roundTrip, onResponse)),
    progress: () => path.received,
  })
  return { world, endpoint, path, isSilent: () => world.run(prober.isSilent()), [Symbol.asyncDispose]: () => world.close() }
}

it.each([3, 450])('a host with a round trip of %d ms is silent after 300 ms and four round trips', async (roundTrip) => {
  await using host = await probedHost(roundTrip)
  expect(await host.isSilent()).toBe(false)
  await host.world.run('1s')
  host.path.open = []
  const began = host.world.now
  expect(await host.isSilent()).toBe(true)
  expect(host.world.now - began).toBeCloseTo(300 + 4 * roundTrip)
})

it('one response among all probes is enough', async () => {
  await using host = await probedHost(1)
  await host.isSilent()
  host.path.lost = 8
  expect(await host.isSilent()).toBe(false)
})

it('a host behind a firewall is not silent, whenever that began to drop the probes', async () => {
  await using host = await probedHost(1)
  host.path.open = []
  expect(await host.isSilent()).toBe(false)
  host.path.open = ['tcp']
  await host.isSilent()
  host.path.open = []
  expect(await host.isSilent()).toBe(true)
  host.path.received++
  expect(await host.isSilent()).toBe(false)
})

it("a block of the prober's own event loop does not count", async () => {
  await using host = await probedHost(1)
  await host.isSilent()
  host.path.lost = 1
  host.world.clock.after(10, () => host.world.pause(host.endpoint))
  host.world.clock.after(2_000, () => host.world.resume(host.endpoint))
  expect(await host.isSilent()).toBe(false)
})
