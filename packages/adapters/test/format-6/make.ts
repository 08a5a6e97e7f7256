/** Writes the stores and the backup that `format-6.test.ts` opens. It runs in a checkout of the release that its argument names. */
import { writeFileSync } from 'node:fs'
import { simWorld } from '@mosaik/node/testing'
import { Worker } from 'bullmq'
import { filesOf } from '../../../raft/test/releases/format-2/stores.ts'
import { keptFile, NAMES, startProgram } from './program.ts'

const [version] = process.argv.slice(2)
const world = simWorld({ seed: 'format 6' })
await world.run(async () => {
  const { ids, group, backend, queue, accounts, map, vec, set, cell, once, ranks, locks, jobs, topic } = await startProgram(world)
  const worker = new Worker('mail', null, { connection: {} }, backend)
  await queue.addBulk(['done', 'bounced'].map((jobId) => ({ name: 'mail', data: jobId, opts: { jobId } })))
  await (await worker.getNextJob('token'))!.moveToCompleted('sent', 'token', false)
  await (await worker.getNextJob('token'))!.moveToFailed(new Error('no address'), 'token', false)
  await group.execute('first')
  await group.upgrade()
  let token = 0
  for (const part of ['snapshot', 'tail']) {
    await Promise.all([group.execute(part), accounts.set(part, 100), map.set(part, 1), vec.pushBack(part), set.insert(part)])
    await Promise.all([cell.write(part), once.write(part), ranks.insert(part.length, part, part), topic.append(part)])
    await Promise.all([jobs.add(part, { id: part }), queue.add('mail', part, { jobId: part })])
    await using lock = await locks.acquire('lock')
    token = lock.token
    if (part === 'tail') break
    for (let i = 0; i < 70; i++) await Promise.all([group.execute(''), accounts.increment('count'), map.increment('count')])
    await world.run('2s')
  }
  await world.run('1s')
  const members = NAMES.map((name) => filesOf(world.disk(name)))
  writeFileSync(keptFile(`${version}.json`), `${JSON.stringify({ ids, token, members }, undefined, 2)}\n`)
  writeFileSync(keptFile(`${version}.backup`), await group.backup())
})
process.exit()
