import { describe, expect, it } from 'vitest'
import { defineLocks, type LocksWriter, type Network } from '../../src/index.ts'
import { DISKS, DisksAndPods, PODS } from '../disks-and-pods.ts'

const Locks = defineLocks('locks')
const FORMS = {
  'a database': (node: Network) => node.database('shop').writer(Locks, { leaseTimeout: '20s' }),
  'standalone Locks': (node: Network) => node.collections.writer(Locks, { leaseTimeout: '20s' }),
}
type Service = DisksAndPods<LocksWriter>

/** Returns the seconds that `tryAcquire` takes to get a free lock. */
async function waitOf(service: Service, name: string): Promise<number> {
  const { world } = service
  const since = world.now
  const lock = await world.run(service.at(name).tryAcquire('migrations'))
  const seconds = Math.round((world.now - since) / 1_000)
  await world.run(lock!.release())
  return seconds
}

const waitsLogged = ({ warnings }: Service): string[] => warnings.filter((line) => line.includes('free locks are not granted'))

describe.each(Object.entries(FORMS))('with `replicas`, in %s', (form, open) => {
  it('disks grant a free lock at once after a first start and after each kind of full stop, also to a pod', async () => {
    await using service = new DisksAndPods(`full stop ${form}`, open)
    await service.start(DISKS)
    expect(await waitOf(service, 'disk-0')).toBe(0)
    for (const how of ['close', 'kill', 'power cut'] as const) {
      await service.stop(DISKS, how)
      await service.world.run('1m')
      await service.start(DISKS)
      expect(await waitOf(service, 'disk-1'), how).toBe(0)
    }
    await service.start(PODS)
    await service.stop(DISKS, 'power cut')
    await service.world.run('1m')
    await service.start(DISKS)
    expect(await waitOf(service, 'pod-0')).toBeLessThan(3)
    expect(waitsLogged(service)).toEqual([])
  })

  it('a holder that outlives all voters keeps its lock', async () => {
    await using service = new DisksAndPods(`survivor ${form}`, open)
    const { world } = service
    await service.start(DISKS)
    await service.start(['pod-0'])
    const lock = await world.run(service.at('pod-0').acquire('x'))
    await service.stop(DISKS, 'power cut')
    await service.start(DISKS)
    expect([await world.run(service.at('disk-0').tryAcquire('x')), lock.signal.aborted]).toEqual([undefined, false])
  })

  it('a lineage in memory waits 20 s and says so once, and `tryAcquire` waits with it', async () => {
    await using service = new DisksAndPods(`memory ${form}`, open)
    await service.start(PODS)
    expect(await waitOf(service, 'pod-0')).toBe(20)
    expect(waitsLogged(service)).toEqual([expect.stringMatching(/^pod-0: collection locks: .* on disks start without this wait$/)])
  })

  it('a child on disks waits once, but not after a restart', async () => {
    await using service = new DisksAndPods(`child ${form}`, open)
    const { world } = service
    await service.start(DISKS)
    await waitOf(service, 'disk-0')
    await service.stop(['disk-1', 'disk-2'], 'kill')
    await service.launch(['disk-3', 'disk-4'])
    await world.run('5s')
    await world.run(service.at('disk-0').group.recover())
    expect(await waitOf(service, 'disk-0')).toBe(20)
    const child = ['disk-0', 'disk-3', 'disk-4']
    await service.stop(child, 'power cut')
    await service.start(child)
    expect(await waitOf(service, 'disk-3')).toBe(0)
  })

  it.each(['pods that were back first', 'a child'])('disks that return beside %s do not grant a lock that is held there', async (rival) => {
    await using service = new DisksAndPods(`${rival} ${form}`, open)
    const { world } = service
    await service.start(DISKS)
    await waitOf(service, 'disk-0')
    await service.stop(rival === 'a child' ? DISKS.slice(0, 2) : DISKS, 'power cut')
    await service.launch(PODS)
    await world.run('15s')
    if (rival === 'a child') await world.run(service.at('disk-2').group.recover())
    const first = await world.run(service.at('pod-0').acquire('x'))
    await service.launch(DISKS.slice(0, 2))
    const isFirstOver = service
      .at('disk-0')
      .acquire('x')
      .then(() => first.signal.aborted)
    expect(await world.run(isFirstOver)).toBe(true)
  })
})
