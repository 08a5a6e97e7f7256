/** Lets Prometheus scrape the service under load, and waits until every query of the shipped dashboard has data. */
import assert from 'node:assert/strict'
import { appendFileSync, cpSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Cluster, type Pod } from './cluster.ts'
import { eventually, Load, send } from './load.ts'
import { createProject, deploy, ROOT } from './project.ts'
import { samplesOf, startPrometheus } from './prometheus-server.ts'

interface Panel {
  readonly type: string
  readonly title: string
  readonly targets?: readonly { readonly expr: string; readonly legendFormat?: string }[]
}

interface Dashboard {
  readonly panels: readonly Panel[]
  readonly templating: { readonly list: readonly { readonly name: string; readonly query?: string }[] }
}

const ACTIVITY = "await (await import('./test/activity.ts')).keepActive(network, db)\n"
const SQL = { MOSAIK_CLI_SQL: '0.0.0.0:8080', MOSAIK_CLI_GROUP_SECRET: 'the key of the test', MOSAIK_SQL_TOKEN: 'the token of the test' }
const [directory = '', prometheus = ''] = process.argv.slice(2)
const { panels, templating } = JSON.parse(readFileSync(join(ROOT, 'monitoring/dashboard.json'), 'utf8')) as Dashboard
const cluster = new Cluster(directory)
const load = new Load(cluster.pick)

/** Returns the value that Grafana would offer for the variable `network`. */
async function findNetwork(): Promise<string> {
  const { query = '' } = templating.list.find(({ name }) => name === 'network') ?? {}
  const samples = await samplesOf(query.replace(/^query_result/, ''))
  assert.deepEqual(
    samples.map(({ metric }) => metric['name']),
    ['shop'],
  )
  return samples[0]?.metric['network'] as string
}

/** Returns the values of a panel. Throws unless each of its queries has a number, with the labels of its legend. */
async function valuesOf({ title, targets = [] }: Panel, network: string): Promise<number[]> {
  const values: number[] = []
  for (const { expr, legendFormat = '' } of targets) {
    const samples = await samplesOf(expr.replaceAll('$network', network).replaceAll('$__rate_interval', '1m'))
    const labels = Array.from(legendFormat.matchAll(/{{(\w+)}}/g), ([, label = '']) => label)
    const shown = samples.filter(({ metric, value }) => Number.isFinite(Number(value[1])) && labels.every((label) => label in metric))
    assert.ok(shown.length > 0, `"${title}" has no data for ${expr}: ${JSON.stringify(samples)}`)
    values.push(...shown.map(({ value }) => Number(value[1])))
  }
  return values
}

function shows(title: string, network: string, expected: number): Promise<void> {
  const panel = panels.find((each) => each.title === title) as Panel
  return eventually(async () => assert.deepEqual([title, ...(await valuesOf(panel, network))], [title, expected]))
}

async function checkPanels(network: string): Promise<void> {
  const missing: string[] = []
  await send('GET', `${cluster.pick()}/servers`)
  for (const panel of panels) await valuesOf(panel, network).catch((error: Error) => missing.push(error.message))
  assert.deepEqual(missing, [])
}

try {
  createProject(directory)
  deploy(directory, 2)
  cpSync(join(import.meta.dirname, 'activity.ts'), join(directory, 'test/activity.ts'))
  appendFileSync(join(directory, 'worker.ts'), ACTIVITY)
  Object.assign(process.env, SQL) // the replicas also serve SQLite
  const replicas = [1, 2, 3].map((n) => cluster.start('replica', directory, join(directory, `data-${n}`)))
  await Promise.all([...replicas, cluster.start('web', directory), cluster.start('worker', directory)])
  startPrometheus(prometheus, cluster, directory)
  let network = ''
  await eventually(async () => (network = await findNetwork()))
  await shows('Groups without a backup', network, 2)

  const [replica, web] = [cluster.podsOf('replica')[0] as Pod, cluster.podsOf('web')[0] as Pod]
  const url = `http://${replica.host}:8080/v3/pipeline`
  await send('POST', url, { requests: [] }, { authorization: `Bearer ${SQL.MOSAIK_SQL_TOKEN}` })
  await assert.rejects(send('POST', url, { requests: [] }, { authorization: 'Bearer a wrong one' }), /^Error: 401/)
  await cluster.mosaik(web, 'backup', join(directory, 'shop.backup'))
  await shows('Groups without a backup', network, 0)
  cluster.mosaik(web, 'backup', join(directory, 'history'), '--follow').catch((error: Error) => cluster.log.push(error.message))
  await load.during('queries', async () => {
    await load.start()
    await eventually(() => checkPanels(network))
  })
  await load.stop()
  const items = await valuesOf(panels.find(({ title }) => title === 'Items') as Panel, network)
  assert.ok(Math.min(...items) > 0, `the stream stands still: ${items.join()}`)
  for (const title of ['Nodes down', 'Not ready', 'No leader', 'Failed members', 'Clients offline']) await shows(title, network, 0)
  const acknowledged = load.check(JSON.parse(await send('GET', `${cluster.pick()}/orders`)))

  for (const pod of cluster.podsOf('replica').slice(1)) await cluster.stop(pod, 'SIGKILL')
  await shows('Nodes down', network, 2)
  await shows('No leader', network, 2)
  await Promise.all([...cluster.pods].map((pod) => cluster.stop(pod, 'SIGKILL')))
  console.log(JSON.stringify({ acknowledged, steps: load.steps }))
  process.exit(0) // the archiver ends with this namespace
} catch (error) {
  console.error(error, load.steps, cluster.log.join(''))
  process.exit(1)
}
