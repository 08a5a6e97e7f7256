import { expect, it } from 'vitest'
import { canRun } from '../../../../tools/test/prerequisite.ts'
import { isIntended } from './differences.ts'
import { missingRedis, startRedis } from './redis.ts'

it.runIf(canRun('Redis', missingRedis))('the packages that the adapters replace load, and Redis responds', async () => {
  await Promise.all([
    import('connect-redis'),
    import('@keyv/redis'),
    import('rate-limit-redis'),
    import('redis'),
    import('@socket.io/redis-adapter'),
    import('graphql-redis-subscriptions'),
    import('socket.io-msgpack-parser'),
  ])
  await using server = await startRedis()
  const client = new (await import('ioredis')).Redis({ path: server.path })
  expect([await client.ping(), await client.quit()]).toEqual(['PONG', 'OK'])
  expect([isIntended('all stores', 'keys'), isIntended('all stores', 'values')]).toEqual([true, false])
})
