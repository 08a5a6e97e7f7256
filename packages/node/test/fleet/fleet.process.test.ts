// @module-tag campaign
// In CI, voters.long.test.ts and stored-values.long.test.ts play these steps in the simulated world, and `examples/service` runs real clients.
import { expect, it, onTestFailed, vi } from 'vitest'
import { sized, TIME_FACTOR } from '../../../../tools/test/time.ts'
import { Service } from './service.ts'

const DISKS = ['disk-0', 'disk-1', 'disk-2']
const ADDED_DISKS = ['disk-3', 'disk-4', 'disk-5']
const PODS = ['pod-0', 'pod-1', 'pod-2', 'pod-3']
const timeout = sized(90_000, 240_000) * TIME_FACTOR

it('three disks and four pods lose no value in 3 → 6 → 3, a drain of all disks, and a kill of all', { timeout }, async () => {
  await using service = new Service()
  onTestFailed(() => void process.stderr.write(service.log))
  await service.start([...DISKS, ...PODS])
  await service.found()

  // The service scales out, releases and scales in, and no process closes.
  await service.start(ADDED_DISKS)
  await service.expectVoters(5, DISKS)
  for (const name of sized(DISKS, [...DISKS, ...ADDED_DISKS]).toReversed()) {
    await service.stop([name], 'SIGKILL')
    await service.start([name])
    await service.expectReady()
  }
  await service.expectVoters(5, DISKS)
  await service.stop(ADDED_DISKS, 'SIGKILL')
  await service.expectHealth()

  // The pods wait for the drained disks.
  for (const name of DISKS) await service.stop([name], 'SIGTERM')
  expect(await Promise.all(Array.from(service.running.values(), (pod) => service.write(pod)))).toEqual(PODS.map(() => false))
  await service.start(DISKS)
  await service.expectHealth()

  // The pods are back first. They start an empty database, and fill a cart that the disks already have.
  await service.stop([...DISKS, ...PODS], 'SIGKILL')
  await service.start(PODS)
  await service.expectAll((pod) => pod.call('insert', 'cart', 'salt'), true)
  await service.start(DISKS)
  await service.expectHealth()
})

it('a group applies each command of five clients once, through a kill of its leader and a rolling restart', { timeout }, async () => {
  await using service = new Service()
  onTestFailed(() => void process.stderr.write(service.log))
  const clients = [...PODS, 'pod-4']
  const ask = (names, command) => Promise.all(names.map((name) => service.running.get(name).call(command)))
  const start = async (names) => {
    await service.start(names, 'ledger.ts')
    await service.expectAll(async (each) => (await each.call('status')).isReady, true)
    const before = await ask(clients, 'status')
    await vi.waitUntil(async () => (await ask(clients, 'status')).every(({ written }, i) => written > before[i].written), timeout)
  }
  await start([...DISKS, ...clients])
  const leader = await vi.waitUntil(async () => DISKS[(await ask(DISKS, 'status')).findIndex(({ isLeader }) => isLeader)], timeout)
  for (const [i, name] of [leader, ...DISKS].entries()) {
    await service.stop([name], i === 0 ? 'SIGKILL' : 'SIGTERM')
    await start([name])
  }
  const written = (await ask(clients, 'finish')).flat().sort(([a], [b]) => a - b)
  for (const lines of await ask([...DISKS, 'pod-0'], 'lines')) expect(lines.map((line, i) => [i + 1, line])).toEqual(written)
})
