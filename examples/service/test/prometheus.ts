/** Lets Prometheus scrape the service over IPv6 with the shipped rules, kills all workers, and waits for the alerts. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { appendFileSync, cpSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Cluster, type Pod } from './cluster.ts'
import { eventually, Load, send } from './load.ts'
import { createProject, deploy, ROOT } from './project.ts'

const SERVER = '127.0.0.1:9090'
const CONSUMER = "db.writer((await import('mosaik')).defineTopic('events')).consume('billing', () => {})\n"
const [directory = '', prometheus = ''] = process.argv.slice(2)
const cluster = new Cluster(directory, 6)
const load = new Load(cluster.pick)

function startPrometheus(): void {
  const jobs = Map.groupBy(cluster.pods, ({ role }) => role)
  const configuration = {
    global: { scrape_interval: '1s', evaluation_interval: '1s' },
    rule_files: [join(ROOT, 'monitoring/alerts.yml')],
    scrape_configs: Array.from(jobs, ([role, pods]) => ({
      job_name: role,
      static_configs: [{ targets: pods.map(({ host }) => `${host}:9090`) }],
    })),
  }
  writeFileSync(join(directory, 'prometheus.yml'), JSON.stringify(configuration))
  const flags = ['--config.file=prometheus.yml', '--storage.tsdb.path=series', `--web.listen-address=${SERVER}`, '--log.level=warn']
  spawn(prometheus, flags, { cwd: directory, stdio: ['ignore', 'ignore', 'inherit'] }).unref()
}

/** Waits until a query has exactly these series, each given as its labels' values and then its own. */
function shows(query: string, ...expected: string[]): Promise<void> {
  return eventually(async () => {
    const response = await send('GET', `http://${SERVER}/api/v1/query?query=${encodeURIComponent(query)}`)
    const { data } = JSON.parse(response) as { data: { result: { metric: object; value: [number, string] }[] } }
    assert.deepEqual(data.result.map(({ metric, value }) => [...Object.values(metric), value[1]].join(' ')).sort(), expected)
  })
}

try {
  createProject(directory)
  deploy(directory, 2)
  cpSync(join(import.meta.dirname, 'backlog.ts'), join(directory, 'test/backlog.ts'))
  appendFileSync(join(directory, 'worker.ts'), CONSUMER)
  await Promise.all((['replica', 'replica', 'replica', 'web', 'worker', 'worker'] as const).map((role) => cluster.start(role, directory)))
  startPrometheus()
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
