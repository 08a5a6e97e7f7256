/** Lets Prometheus scrape the service over IPv6 with the shipped rules, kills all workers, and waits for the alerts. */
import assert from 'node:assert/strict'
import { appendFileSync, cpSync } from 'node:fs'
import { join } from 'node:path'
import { Cluster, type Pod } from './cluster.ts'
import { eventually, Load, send } from './load.ts'
import { createProject, deploy } from './project.ts'
import { samplesOf, startPrometheus } from './prometheus-server.ts'

const CONSUMER = "db.writer((await import('mosaik')).defineTopic('events')).consume('billing', () => {})\n"
const [directory = '', prometheus = ''] = process.argv.slice(2)
const cluster = new Cluster(directory, 6)
const load = new Load(cluster.pick)

/** Waits until a query has exactly these series, each given as its labels' values and then its own. */
function shows(query: string, ...expected: string[]): Promise<void> {
  return eventually(async () => {
    const samples = await samplesOf(query)
    assert.deepEqual(samples.map(({ metric, value }) => [...Object.values(metric), value[1]].join(' ')).sort(), expected)
  })
}

try {
  createProject(directory)
  deploy(directory, 2)
  cpSync(join(import.meta.dirname, 'backlog.ts'), join(directory, 'test/backlog.ts'))
  appendFileSync(join(directory, 'worker.ts'), CONSUMER)
  await Promise.all((['replica', 'replica', 'replica', 'web', 'worker', 'worker'] as const).map((role) => cluster.start(role, directory)))
  startPrometheus(prometheus, cluster, directory)
  await load.during('start', () => load.start())
  await load.stop()
  await eventually(async () => load.checkMails(cluster.log.join('')))
  await shows('sum by (job) (up)', 'replica 3', 'web 1', 'worker 2')
  await shows('count by (job) (mosaik_collections_topic_lag)', 'replica 3', 'worker 2')
  await shows('ALERTS')

  await Promise.all(cluster.podsOf('worker').map((pod) => cluster.stop(pod, 'SIGKILL')))
  await shows('max(mosaik_collections_leases_active)', '0')
  await cluster.exec(cluster.podsOf('web')[0] as Pod, join(directory, 'test/backlog.ts'))
  await shows('max by (job) (mosaik_collections_jobs{state="waiting"})', 'replica 500')
  await shows('sum by (alertname, alertstate, name) (ALERTS)', 'MosaikCursorLagging pending events 1', 'MosaikJobsWaiting pending mails 1')

  const acknowledged = load.check(JSON.parse(await send('GET', `${cluster.pick()}/orders`)))
  await Promise.all([...cluster.pods].map((pod) => cluster.stop(pod, 'SIGKILL')))
  console.log(JSON.stringify({ acknowledged, steps: load.steps }))
} catch (error) {
  console.error(error, load.steps, cluster.log.join(''))
  process.exit(1)
}
