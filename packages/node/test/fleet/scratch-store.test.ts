import { expect, it } from 'vitest'
import { defineMap, fileLog, MosaikError } from '../../src/index.ts'
import { simWorld } from '../../src/testing/index.ts'

it('a failed store that is not durable is never reopened, since followers may have committed what it lacks', async () => {
  await using world = simWorld({ seed: 1 })
  const network = await world.node('shop', { logger: false })
  const disk = world.disk('scratch')
  const storage = Object.defineProperty(fileLog('/log', { disk: disk.mount({ clock: world.clock }) }), 'durable', { value: false })
  const map = network.collections.writer(defineMap('map'), { storage })
  await world.run(map.insert(1, 1))
  storage.write = () => {
    delete storage.write
    return Promise.reject(new MosaikError('ERR_STORAGE', 'full', { cause: Object.assign(new Error('full'), { code: 'ENOSPC' }) }))
  }
  await expect(world.run(map.insert(2, 2))).rejects.toMatchObject({ code: 'ERR_STORAGE' })
  await world.run('1m')
  await expect(world.run(map.insert(3, 3))).rejects.toMatchObject({ code: 'ERR_STORAGE' })
})
