/** The ways in which the service's group gets into trouble. */
import { type FileChange, REPLICAS, type Service } from './service.ts'

const corrupt: FileChange = (volume, path) => path.endsWith('group.json') || volume.put(path, volume.read(path).fill(7, 0, 200))
const erase: FileChange = (volume, path) => volume.put(path, undefined)

export const TROUBLES: Readonly<Record<string, (service: Service) => unknown>> = {
  healthy: () => {},
  'corrupt on all': (service) => service.restart(REPLICAS, {}, corrupt),
  'corrupt on r3': (service) => service.restart(['r3'], {}, corrupt),
  'corrupt on r2 and r3': (service) => service.restart(['r2', 'r3'], {}, corrupt),
  'apply throws': (service) => service.write(-1).catch(() => {}),
  'r2 and r3 return without its store': (service) => service.restart(['r2', 'r3'], {}, erase),
  'dropped by the replicas': (service) => service.restart(REPLICAS, { skips: true }),
  async 'dropped by all nodes'(service) {
    await service.stop('web')
    await service.restart(REPLICAS, { skips: true })
    await service.start('web', { skips: true })
  },
  'dropped by r3': (service) => service.restart(['r3'], { skips: true }),
  'wrong key on r3': (service) => service.restart(['r3'], { typo: true }),
  'wrong key on r3, with existing': (service) => service.restart(['r3'], { typo: true, options: { existing: true } }),
  'wrong key on all replicas': (service) => service.restart(REPLICAS, { typo: true }),
  async 'wrong key on web'(service) {
    await service.stop('web')
    await service.start('web', { typo: true })
  },
  'loading on all': (service) => service.restart(REPLICAS, { hangs: true }),
  'loading on r3': (service) => service.restart(['r3'], { hangs: true }),
  async 'r3 has another lineage'(service) {
    service.kill('r3')
    const others = [...service.nodes]
    service.changeFiles('r3', erase)
    service.nodes.clear()
    await service.start('r3', { options: { replicas: 1 } })
    for (let n = 10; n < 30; n++) await service.write(n)
    service.kill('r3')
    for (const [label, node] of others) service.nodes.set(label, node)
    await service.start('r3')
  },
  'all disks full': (service) => service.fill(1_500_000),
  'all disks short': (service) => service.fill(3_500_000),
  async 'the store fails on r3'(service) {
    service.broken.add('r3')
    await service.write(4).catch(() => {})
    await service.pass(60)
  },
  async 'all disks hang'(service) {
    for (const label of REPLICAS) service.hung.add(label)
    await service.write(4).catch(() => {})
  },
  async 'the disk of the only member hangs'(service) {
    for (const label of REPLICAS) service.kill(label)
    await service.stop('web')
    service.changeFiles('r1', erase)
    await service.start('r1', { options: { replicas: 1 } })
    for (const label of ['r2', 'r3']) await service.start(label, { skips: true })
    await service.start('web')
    await service.pass(30)
    await service.write(4)
    service.hung.add('r1')
    await service.write(5).catch(() => {})
  },
  async 'at the memory limit'(service) {
    for (let n = 0; n < 100; n++) await service.write(n, 50_000).catch(() => {})
  },
  'r3 killed': (service) => service.kill('r3'),
  'all replicas killed': (service) => REPLICAS.forEach((label) => service.kill(label)),
  'all replicas stopped': (service) => Promise.all(REPLICAS.map((label) => service.stop(label))),
}
