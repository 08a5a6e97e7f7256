import { createMetrics, createWatch, silentLogger } from '@mosaik/core'
import { simWorld } from '@mosaik/core/testing'
import { expect, it, vi } from 'vitest'
import type { ServiceHost } from '../../src/host.ts'
import { createDialBack } from '../../src/nat/dial-back.ts'

const seen = vi.hoisted(() => ({ host: '' }))
vi.mock('../../src/nat/observed-address.ts', () => ({ observedAddress: async () => `/ip4/${seen.host}/udp/50000/quic-v1` }))
vi.mock('../../src/nat/frames.ts', () => ({ framed: (stream: unknown) => stream }))

const UDP = 'udp/4001/quic-v1'
const TCP = 'tcp/4001'

/** Starts the checks of a node behind a NAT, whose peer reaches the ports in `open`. */
async function behindNat(world: ReturnType<typeof simWorld>, open: ReadonlySet<string>) {
  seen.host = '203.0.113.2'
  const times: number[] = []
  const addresses = createWatch<readonly string[]>([])
  const newStream = async (): Promise<object> => {
    times.push(world.clock.monotonic())
    return { write: async () => {}, read: async () => [UDP, TCP].map((port) => open.has(port)), close: async () => {} }
  }
  const connection = { remoteAddr: '/ip4/203.0.113.1/udp/4001/quic-v1', newStream }
  const components = {
    registrar: { handle() {}, unhandle() {} },
    transportManager: { getListeners: () => [{ getAddrs: () => [UDP, TCP].map((port) => `/ip4/10.0.0.2/${port}`) }] },
  }
  const { close } = await createDialBack({
    libp2p: { components },
    clock: world.clock,
    prng: world.prng,
    logger: silentLogger,
    metrics: createMetrics(),
    addresses,
    announce: (_source: string, reached: readonly string[]) => addresses.set(reached),
    connections: createWatch(new Set(['peer'])),
    connection: () => connection,
    onVerified: (listener: (peer: string, connection: object) => void) => {
      listener('peer', connection)
      return () => {}
    },
  } as unknown as ServiceHost)
  const pauses = (): number[] => times.slice(1).map((time, i) => Math.round((time - times[i]!) / 1000))
  return { addresses, pauses, [Symbol.asyncDispose]: close }
}

it.each([[[]], [[UDP]]])('a closed port is tried again after 90 s, and the pause doubles up to 30 min (open: %j)', async (open) => {
  await using world = simWorld({ seed: 1 })
  await using node = await behindNat(world, new Set(open))
  await world.run('110m')
  expect(node.pauses()).toEqual([90, 180, 360, 720, 1440, 1800, 1800])
})

it('a port that opens late is announced at the next check, and the pauses start again when it closes', async () => {
  await using world = simWorld({ seed: 1 })
  const open = new Set<string>()
  await using node = await behindNat(world, open)
  await world.run('100s')
  expect(node.addresses.value).toEqual([])
  open.add(UDP).add(TCP)
  await world.run('180s')
  expect(node.addresses.value).toEqual([UDP, TCP].map((port) => `/ip4/203.0.113.2/${port}`))
  open.clear()
  await world.run('45m')
  expect(node.addresses.value).toEqual([])
  expect(node.pauses()).toEqual([90, 180, 1800, 90, 180, 360])
})

it('the pauses start again at a new public address', async () => {
  await using world = simWorld({ seed: 1 })
  await using node = await behindNat(world, new Set())
  await world.run('300s')
  seen.host = '203.0.113.3'
  await world.run('450s')
  expect(node.pauses()).toEqual([90, 180, 360, 90])
})
