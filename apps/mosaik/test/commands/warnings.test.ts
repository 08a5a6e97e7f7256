import { format } from 'node:util'
import { silentLogger } from '@mosaik/core'
import { defineMap, groupKey, readKeyOf } from '@mosaik/node'
import { expect, it } from 'vitest'
import { declare } from '../../src/data/audit.ts'
import { simulate, sqlMember } from './simulated.ts'

const loggerInto = (warnings) => ({ ...silentLogger, warn: (...words) => warnings.push(format(...words)) })

it('group warns if it is passed a secret that no node proves', { tags: ['slow'] }, () =>
  simulate(async (scene, world) => {
    await sqlMember(scene, world)
    const database = (await scene.node('bob')).database('shop', { secret: 'hush' })
    await database.writer(defineMap('stock')).set('bolts', 1)
    const warningsOf = async (command) => {
      const warnings = []
      expect(await scene.mosaik(command, { logger: loggerInto(warnings) })).toHaveLength(1)
      return warnings
    }
    const unproved = [expect.stringMatching(/^no node has proved that it has the full key of the group [0-9a-f]{10}, so/)]
    expect(await warningsOf('group sql --group-secret wrong')).toEqual(unproved)
    expect(await warningsOf('group shop --collection-secret wrong')).toEqual(unproved)
    expect(await warningsOf('group sql')).toEqual([])
    expect(await warningsOf('group sql --group-secret sesame')).toEqual([])
    expect(await warningsOf(`group sql --group-secret ${readKeyOf(groupKey('sesame'))}`)).toEqual([])
    expect(await warningsOf('group shop --collection-secret hush')).toEqual([])
    expect(await warningsOf('group shop --group-secret sesame')).toEqual([])
    expect(await warningsOf('group sql --collection-secret hush')).toEqual([])
    expect(await warningsOf('group shop --group-secret wrong')).toEqual(unproved)
    expect(await warningsOf('group shop --group-secret sesame --collection-secret wrong')).toEqual(unproved)
  }),
)

it('the warning of an unconfirmed act puts an error of several lines on one', () =>
  simulate(async (_, world) => {
    const warnings = []
    const endpoint = { clock: world.clock, open: () => Promise.reject(new Error('no address works:\n  refused\n  timed out')) }
    const client = {
      network: { local: { id: 'me' }, discovery: { endpoint } },
      monitor: { overview: { value: { groups: [{ id: 'shop', members: [{ peerId: 'ann', isReachable: true }] }] } } },
      logger: loggerInto(warnings),
    }
    await declare(client, { group: 'shop', key: groupKey('sesame') }, 'restore')
    expect(warnings).toEqual(['no replica has confirmed "restore" for its audit trail: no address works: refused timed out'])
  }))
