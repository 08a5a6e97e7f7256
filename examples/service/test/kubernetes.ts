/** Operates the service under load as a Deployment (`memory`) or a StatefulSet (`disks`), and prints what its clients saw. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { sized } from '../../../tools/test/time.ts'
import { Cluster } from './cluster.ts'
import type { Pod } from './cluster.ts'
import { checkLogins, checkRateLimit, checkReports, checkServers, eventually, Load, send } from './load.ts'
import type { Orders } from './load.ts'
import { probesOf } from './manifests.ts'
import { createProject, deploy } from './project.ts'

const [directory = '', storage] = process.argv.slice(2)
const hasDisks = storage === 'disks'
const [oldRelease, newRelease] = ([1, 2] as const).map((release) => {
  const project = join(directory, `release-${release}`)
  createProject(project)
  deploy(project, release)
  return project
}) as [string, string]
const cluster = new Cluster(directory)
const load = new Load(cluster.pick)
const pods = (): Pod[] => cluster.podsOf('replica')
const webPods = (): Pod[] => cluster.podsOf('web')
const start = (project: string, disks: string[]): Promise<Pod[]> =>
  Promise.all(disks.map((disk) => cluster.start('replica', project, hasDisks ? join(directory, disk) : undefined)))

/** Stops pods. The load balancer drops them first, as it does while the manifests' `preStop` hook waits. */
async function terminate(leaving: readonly Pod[]): Promise<void> {
  for (const pod of leaving) pod.isServing = false
  await load.settled()
  await Promise.all(leaving.map((pod) => cluster.stop(pod, 'SIGTERM')))
}

async function roll(): Promise<void> {
  for (const pod of pods().toReversed()) {
    if (hasDisks) await terminate([pod])
    await cluster.start('replica', newRelease, pod.dataDir)
    if (!hasDisks) await terminate([pod])
  }
  for (const pod of webPods()) await cluster.start('web', newRelease).then(() => terminate([pod]))
}

async function killLeader(): Promise<void> {
  const leads = async (pod: Pod): Promise<Pod> => {
    const metrics = await send('GET', `http://${pod.address}:9090/metrics`)
    const [, group] = /^mosaik_groups_info(?=.*name="shop").*(group="\w+")/m.exec(metrics) ?? assert.fail(metrics)
    assert.match(metrics, new RegExp(`^mosaik_groups_raft_role\\{.*${group}.*\\} 3$`, 'm'))
    return pod
  }
  const leader = await eventually(() => Promise.any(pods().map(leads)))
  await cluster.stop(leader, 'SIGKILL')
  await cluster.start('replica', newRelease, leader.dataDir)
}

async function restartAll(): Promise<void> {
  const stopped = pods()
  await terminate(stopped)
  await Promise.all(stopped.map(({ dataDir }) => cluster.start('replica', newRelease, dataDir)))
}

/** Checks that a web pod which is cut off waits for a login, instead of responding with 404. */
async function checkCutOffServer(): Promise<void> {
  const [lagging, other] = webPods() as [Pod, Pod]
  const heal = cluster.cutOff(lagging)
  const created = await send('POST', `http://${other.address}:3000/login`, undefined, { 'x-customer': 'kim' })
  const { token } = JSON.parse(created) as { token: string }
  const read = fetch(`http://${lagging.address}:3000/login`, { headers: { authorization: `Bearer ${token}` } })
  await Promise.race([read, delay(500)]) // a pod that does not wait responds within this time
  heal()
  assert.deepEqual(await (await read).json(), { customer: 'kim' })
}

/** The pods' network has only IPv4, so this sends each role's probes over IPv6 from within a pod. */
async function checkProbesOnIpv6(): Promise<void> {
  for (const role of ['replica', 'web', 'worker'] as const) {
    const probe = 'for (const url of process.argv.slice(1)) console.log((await fetch(url)).statusText)'
    assert.equal(await cluster.exec(cluster.podsOf(role)[0] as Pod, '-e', probe, ...probesOf(role, '[::1]')), 'OK\nOK\n')
  }
}

/** Stops the load, and checks every web pod's copy. */
async function verify(): Promise<number> {
  await load.stop()
  const copies = webPods().map(({ address }) =>
    eventually(async () => {
      const orders = JSON.parse(await send('GET', `http://${address}:3000/orders`)) as Orders
      assert.equal(orders['order-1']?.priority, 0, 'an order of release 1 has the default of the new field')
      return load.check(orders)
    }),
  )
  return Math.min(...(await Promise.all(copies)))
}

try {
  const backup = join(directory, 'shop.backup')
  await Promise.all([
    start(oldRelease, ['0', '1', '2']),
    ...(['web', 'web', 'worker'] as const).map((role) => cluster.start(role, oldRelease)),
  ])
  await checkProbesOnIpv6()
  await load.during('start', () => load.start())
  await eventually(async () => checkReports(cluster.log.join('')))
  await load.during('rolling release', roll)
  await load.during('kill -9', killLeader)
  // The rolling release has already added and removed replicas, so only the campaign scales.
  if (sized(false, true)) {
    await load.during('scale to five', () => start(newRelease, ['3', '4']))
    await load.during('scale to three', () => terminate(pods().slice(3)))
  }
  if (hasDisks) await load.during('restart of all', restartAll)
  const rewind = load.checkpoint()
  await load.during('backup', () => cluster.mosaik(pods()[0] as Pod, 'backup', backup))
  await verify()
  await eventually(async () => load.checkMails(cluster.log.join('')))
  await cluster.exec(pods()[0] as Pod, join(newRelease, 'send-mail.ts'), 'from the script')
  await eventually(async () => assert.match(cluster.log.join(''), /mail: from the script$/m))
  await eventually(() => checkServers(cluster.pick))
  await checkRateLimit(cluster.pick)
  await checkLogins(cluster.pick)
  await checkCutOffServer()

  await terminate(cluster.podsOf('worker'))
  await Promise.all([...cluster.pods].map((pod) => cluster.stop(pod, 'SIGKILL')))
  const [[first]] = await Promise.all([start(newRelease, ['new-0', 'new-1', 'new-2']), cluster.start('web', newRelease)])
  await cluster.mosaik(first as Pod, 'restore', backup)
  rewind()
  await verify()
  await load.during('after the restore', () => load.start())
  const acknowledged = await verify()
  await terminate(webPods())
  await terminate(pods())
  console.log(JSON.stringify({ acknowledged, steps: load.steps, log: cluster.log }))
} catch (error) {
  console.error(error, load.steps, cluster.log.join(''))
  process.exit(1)
}
