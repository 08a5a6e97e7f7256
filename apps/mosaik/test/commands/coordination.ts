/** The main test case of each action of `mosaik locks`, `mosaik jobs` and `mosaik topic`, except `locks run`. */
import { defineLocks, defineTopic, defineWorkQueue, type Network, type TopicWriter, type WorkQueueWriter } from '@mosaik/node'
import { sleep } from '@mosaik/core'
import type { SimWorld } from '@mosaik/node/testing'
import { expect } from 'vitest'
import { FAST } from './collections.ts'
import type { Scene } from './scene.ts'

const TIME: unknown = expect.any(Number)

export const Locks = defineLocks('doors', FAST)
export const Mails = defineWorkQueue<string, string>('mails', {}, { ...FAST, attempts: 1, capacity: 5 })
export const Orders = defineTopic<string>('orders', undefined, { ...FAST, retention: { entries: 3 } })

/** Opens a queue with the completed job `sent`, the failed job `bounced` and the waiting job `new`. */
export async function mailsOn({ collections }: Network): Promise<WorkQueueWriter<string, string>> {
  const mails = collections.writer(Mails)
  await mails.add('to ann', { id: 'sent' })
  await mails.add('to nobody', { id: 'bounced' })
  const worker = mails.work(({ id }) => (id === 'sent' ? 'ok' : Promise.reject(new Error('no such address'))))
  await Promise.allSettled([mails.result('sent'), mails.result('bounced')])
  await worker.close()
  await mails.add('to bob', { id: 'new' })
  return mails
}

/** Opens a topic that keeps the positions 1 to 3, with the cursor `billing` at 2. */
export async function ordersOn({ collections }: Network): Promise<TopicWriter<string>> {
  const orders = collections.writer(Orders)
  for (const order of ['a', 'b', 'c', 'd']) await orders.append(order)
  await orders.seek('billing', 2)
  return orders
}

export const COORDINATION: Readonly<Record<string, (scene: Scene, world: SimWorld) => Promise<void>>> = {
  async 'locks ls'({ node, mosaik }) {
    const [ann, bob] = [await node('ann'), await node('bob')]
    const [first, second] = [ann.collections.writer(Locks), bob.collections.writer(Locks)]
    const [front, back] = [await first.acquire('front'), await second.acquire('back', { mode: 'shared' })]
    second.acquire('front').catch(() => {})
    const ofFront = [
      { lock: 'front', state: 'holding', peer: ann.local.id, mode: 'exclusive', token: front.token },
      { lock: 'front', state: 'waiting', peer: bob.local.id, mode: 'exclusive' },
    ]
    expect(await mosaik('locks doors ls front')).toEqual(ofFront)
    const all = await mosaik('locks doors ls')
    expect(all).toHaveLength(3)
    expect(all).toContainEqual({ lock: 'back', state: 'holding', peer: bob.local.id, mode: 'shared', token: back.token })
    await expect(mosaik('locks doors ls --shared')).rejects.toThrow('--shared does not apply to the action ls')
    await expect(mosaik('map doors ls')).rejects.toThrow('use: mosaik locks doors')
  },

  async 'jobs counts'({ node, mosaik }) {
    await mailsOn(await node('ann'))
    expect(await mosaik('jobs mails counts')).toEqual([{ waiting: 1, delayed: 0, active: 0, completed: 1, failed: 1 }])
  },
  async 'jobs ls'({ node, mosaik }) {
    await mailsOn(await node('ann'))
    expect(await mosaik('jobs mails ls --limit 2')).toMatchObject([{ id: 'sent' }, { id: 'bounced' }])
    expect(await mosaik('jobs mails ls failed')).toEqual([
      {
        id: 'bounced',
        data: 'to nobody',
        state: 'failed',
        attempt: 1,
        error: 'no such address',
        stack: expect.stringContaining('coordination.ts'),
        addedAt: TIME,
        startedAt: TIME,
        finishedAt: TIME,
      },
    ])
    await expect(mosaik('jobs mails ls dead')).rejects.toMatchObject({ code: 'ERR_INVALID_OPTION' })
  },
  async 'jobs get'({ node, mosaik }) {
    await mailsOn(await node('ann'))
    expect(await mosaik('jobs mails get sent')).toMatchObject([{ data: 'to ann', state: 'completed', result: 'ok' }])
    await expect(mosaik('jobs mails get lost')).rejects.toMatchObject({ code: 'ERR_NOT_FOUND' })
  },
  async 'jobs add'({ node, mosaik }, world) {
    const mails = await mailsOn(await node('ann'))
    expect(await mosaik('jobs mails add 7 --id urgent --priority 1')).toEqual([{ id: 'urgent', isAdded: true }])
    expect(await mosaik('jobs mails add again --id urgent')).toEqual([{ id: 'urgent', isAdded: false }])
    await mosaik('jobs mails add later --id later --delay 2h')
    expect(mails.get('later')?.state).toBe('delayed')
    await mosaik(`jobs mails add dated --id dated --at ${new Date(world.clock.now() + 3_600_000).toISOString()}`)
    expect(mails.get('dated')?.state).toBe('delayed')
    for (const date of ['7', '2031-02-30', '2031-02-03T25:00'])
      await expect(mosaik(`jobs mails add x --at ${date}`)).rejects.toThrow('ISO 8601')
    const started: string[] = []
    mails.work(({ data }) => Promise.reject(new Error(String(started.push(data)))))
    await expect(mails.result('urgent')).rejects.toMatchObject({ code: 'ERR_JOB_FAILED' })
    expect([started[0], mails.get('urgent')?.attempt], 'the job has the attempts of the definition').toEqual(['7', 1])
  },
  async 'jobs retry'({ node, mosaik }) {
    const mails = await mailsOn(await node('ann'))
    await expect(mosaik('jobs mails retry sent')).rejects.toThrow('there is no failed job "sent"')
    expect(await mosaik('jobs mails retry bounced')).toEqual([{ retried: 1 }])
    expect(mails.get('bounced')?.state).toBe('waiting')
  },
  async 'jobs remove'({ node, mosaik }) {
    const mails = await mailsOn(await node('ann'))
    expect(await mosaik('jobs mails remove sent')).toEqual([{ removed: 1 }])
    await expect(mosaik('jobs mails remove lost new')).rejects.toThrow('there is no job "lost"')
    expect(Array.from(mails.jobs(), ({ id }) => id)).toEqual(['bounced'])
  },
  async 'jobs retry-all'({ node, mosaik }) {
    const mails = await mailsOn(await node('ann'))
    expect(await mosaik('jobs mails retry-all --finished-before 1999-01-01')).toEqual([{ retried: 0 }])
    expect(await mosaik('jobs mails retry-all')).toEqual([{ retried: 1 }])
    expect(mails.get('bounced')?.state).toBe('waiting')
  },
  async 'jobs remove-all'({ node, mosaik }, world) {
    const mails = await mailsOn(await node('ann'))
    await sleep(world.clock, 2_000)
    await expect(mosaik('jobs mails remove-all')).rejects.toThrow('takes STATE')
    expect(await mosaik('jobs mails remove-all failed --finished-before 1h')).toEqual([{ removed: 0 }])
    expect(await mosaik('jobs mails remove-all failed --finished-before 1s')).toEqual([{ removed: 1 }])
    expect(Array.from(mails.jobs(), ({ id }) => id)).toEqual(['sent', 'new'])
  },
  async 'jobs pause'({ node, mosaik }) {
    const mails = await mailsOn(await node('ann'))
    for (const isChanged of [true, false]) expect(await mosaik('jobs mails pause')).toEqual([{ isPaused: true, isChanged }])
    expect(mails.isPaused).toBe(true)
  },
  async 'jobs resume'({ node, mosaik }) {
    const mails = await mailsOn(await node('ann'))
    await mails.pause()
    expect([await mosaik('jobs mails resume'), mails.isPaused]).toEqual([[{ isPaused: false, isChanged: true }], false])
  },
  async 'jobs status'({ node, mosaik }) {
    const limits = { concurrency: 2, rateLimit: { max: 5, per: 1_000 } }
    const mails = (await node('ann')).collections.writer(defineWorkQueue('mails', {}, { ...FAST, ...limits }))
    await Promise.all([mails.add('to ann'), mails.pause()])
    const queue = { isPaused: true, ...limits, waitingSince: TIME }
    expect(await mosaik('jobs mails status')).toEqual([queue])
    expect(await mosaik('ls collections')).toMatchObject([{ details: { queue } }])
  },
  async 'jobs schedules'({ node, mosaik }) {
    const mails = await mailsOn(await node('ann'))
    await mails.schedule('digest', { cron: '0 7 * * *', timeZone: 'Europe/Berlin' }, 'to all')
    expect(await mosaik('jobs mails schedules')).toEqual([{ name: 'digest', cron: '0 7 * * *', timeZone: 'Europe/Berlin' }])
  },

  async 'topic append'({ node, mosaik }) {
    // The leader's definition has no retention.
    await (await node('bob')).collections.writer(defineTopic('orders', undefined, FAST)).when.online()
    const orders = await ordersOn(await node('ann'))
    expect(await mosaik('topic orders append e f')).toEqual([{ position: 4 }, { position: 5 }])
    for (const value of ['g', 'h']) expect(await mosaik(`topic orders append ${value} --id once`)).toEqual([{ position: 6 }])
    expect(orders.snapshot(), "the retention is the program's").toEqual(['e', 'f', 'g'])
    await expect(mosaik('topic orders append i j --id twice')).rejects.toMatchObject({ code: 'ERR_INVALID_OPTION' })
  },
  async 'topic read'({ node, mosaik, background }) {
    const orders = await ordersOn(await node('ann'))
    expect(await mosaik('topic orders read')).toMatchObject([{ position: 1, value: 'b', missed: 0 }, { value: 'c' }, { value: 'd' }])
    expect(await mosaik('topic orders read --from 0 --limit 1')).toEqual([{ position: 1, value: 'b', missed: 1, appendedAt: TIME }])
    expect(await mosaik('topic orders read --from 9')).toEqual([])
    await using follower = background('topic orders read --from -1 --follow')
    expect(await follower.next()).toMatchObject({ value: 'd' })
    await orders.append('e')
    expect(await follower.next()).toMatchObject({ position: 4, value: 'e' })
  },
  async 'topic cursors'({ node, mosaik }, world) {
    const ann = await node('ann')
    const orders = await ordersOn(ann)
    orders.consume('audit', () => {})
    while (orders.cursors.get('audit') !== 4) await sleep(world.clock, 100)
    expect(await mosaik('topic orders cursors')).toEqual([
      { name: 'billing', position: 2, lag: 2 },
      { name: 'audit', position: 4, lag: 0, consumer: ann.local.id },
    ])
  },
  async 'topic seek'({ node, mosaik }) {
    const orders = await ordersOn(await node('ann'))
    expect(await mosaik('topic orders seek billing start')).toEqual([{ cursor: 'billing', position: 1, previous: 2 }])
    await mosaik('topic orders seek audit end')
    expect(Object.fromEntries(orders.cursors)).toEqual({ audit: 4, billing: 1 })
    await expect(mosaik('topic orders seek billing soon')).rejects.toMatchObject({ code: 'ERR_INVALID_OPTION' })
  },
  async 'topic delete'({ node, mosaik }) {
    const orders = await ordersOn(await node('ann'))
    await expect(mosaik('topic orders delete biling')).rejects.toThrow(/there is no cursor "biling".*billing/)
    expect(await mosaik('topic orders delete billing')).toEqual([{ cursor: 'billing', previous: 2 }])
    expect(orders.cursors.size).toBe(0)
  },
}
