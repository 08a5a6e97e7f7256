import { fileLog } from '@mosaik/node'
import { expect, it } from 'vitest'
import { NETWORK } from './scene.ts'
import { simulate } from './simulated.ts'

it('doctor lists the stores that nothing has opened', { tags: ['slow'] }, () =>
  simulate(async ({ node, mosaik }, world) => {
    const disk = world.disk('bob').mount()
    const discovery = { bootstrap: (await node('ann')).local.addresses, about: { label: 'bob' } }
    const network = await world.node(NETWORK, { discovery, groups: { storage: (id) => fileLog(`/data/${id}`, { disk }) } })
    const [old] = [network.database('old'), network.database('new')]
    await network.ready()
    await old.close()
    const findings = (await mosaik('doctor')).filter(({ check }) => check === 'stores')
    expect(findings).toMatchObject([{ verdict: 'warning', text: `nothing on bob has opened /data/${old.group.id} (database old)` }])
  }),
)
