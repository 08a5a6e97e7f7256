import { generateJwtKey, issueJwt, jwtValidator } from '@mosaik/core/jwt'
import { createNetwork, defineMap, groupKey } from '@mosaik/node'
import { attest, teeValidator } from '@mosaik/tee'
import { createMockTee } from '@mosaik/tee/testing'
import { expect, it, onTestFinished } from 'vitest'
import { latencyBound } from '../../../tools/test/time.ts'
import { counter } from './support/definitions.ts'

const key = generateJwtKey('HS256')
const measurements = { rtmr1: 'ab'.repeat(48) }
const ours = createMockTee({ measurements })
const theirs = createMockTee({ vendor: ours.vendor, measurements: { rtmr1: 'cd'.repeat(48) } })

const USES = {
  'a Map behind JWTs': async ({ discovery, local, collections }, isStranger) => {
    if (!isStranger) discovery.addTicket(issueJwt({ key, peer: local.id }))
    const Counts = defineMap('counts', undefined, { requireTicket: jwtValidator({ keys: [key] }) })
    const map = isStranger ? collections.reader(Counts) : collections.writer(Counts)
    return { group: map.group, write: () => map.increment('n'), read: () => map.get('n') ?? 0 }
  },
  'an attested group': async ({ discovery, groups }, isStranger) => {
    await attest(discovery, { provider: (isStranger ? theirs : ours).provider })
    const requireTicket = teeValidator({ tdx: { measurements, roots: ours.roots }, collateral: ours.collateral })
    const machine = counter()
    const group = groups.join({ key: groupKey('guests'), machine, requireTicket })
    return { group, write: () => group.execute(1), read: () => machine.query('') }
  },
}

/** Starts the nodes together, and measures the time until the first two have written. A third one is a stranger. */
async function start(open, count) {
  const nodes = []
  while (nodes.length < count) {
    const bootstrap = nodes[0]?.local.addresses ?? []
    const node = await createNetwork('stranger', { listen: ['127.0.0.1:0'], zeroConfig: false, logger: false, bootstrap })
    onTestFinished(() => node.close())
    nodes.push(node)
  }
  const [one, two, stranger] = await Promise.all(nodes.map((node, i) => open(node, i === 2)))
  const began = performance.now()
  await Promise.all([one.write(), two.write()])
  return { one, two, stranger, ms: performance.now() - began }
}

it.each(Object.entries(USES))('two admitted nodes start %s as soon beside a stranger as without it', async (_, open) => {
  const [control, { one, two, stranger, ms }] = await Promise.all([start(open, 2), start(open, 3)])
  latencyBound(ms - control.ms, 150)
  await expect.poll(() => [one.read(), two.read()]).toEqual([2, 2])
  expect([stranger.read(), stranger.group.bonds.value]).toEqual([0, []])
})
