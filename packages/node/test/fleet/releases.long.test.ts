import { expect, it } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import * as current from '../../src/index.ts'
import { inDeployment } from '../deployment.ts'
import { released } from '../released.ts'

it.each(sized(['disk'], ['disk', 'memory']))('replicas on %s and then their clients are upgraded and rolled back under load', (storage) =>
  inDeployment(
    async (shop) => {
      const acknowledged: string[] = []
      const rolled = new AbortController()
      const load = async () => {
        for (; !rolled.signal.aborted; await shop.world.run('100ms')) acknowledged.push(await shop.order())
      }
      const roll = async () => {
        for (const library of [current, released]) {
          shop.library = library
          for (const pod of [...shop.pods]) await shop.roll([pod]).then(() => shop.world.run('500ms'))
        }
        rolled.abort()
      }
      await Promise.all([load(), roll()])
      await shop.world.run('10s')
      expect(acknowledged.length).toBeGreaterThan(50)
      expect(shop.handled.mails.toSorted()).toEqual(acknowledged.toSorted())
      expect(shop.handled.events).toEqual(acknowledged)
    },
    { library: released, ...(storage === 'disk' && { volume: 2 ** 30 }) },
  ),
)
