import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Cluster } from './cluster.ts'
import { send } from './load.ts'
import { ROOT } from './project.ts'

const SERVER = '127.0.0.1:9090'

export interface Sample {
  readonly metric: Readonly<Record<string, string>>
  readonly value: readonly [time: number, value: string]
}

/** Starts the program `prometheus`, which scrapes every pod each second, and has the shipped rules. */
export function startPrometheus(prometheus: string, cluster: Cluster, directory: string): void {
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

export async function samplesOf(query: string): Promise<Sample[]> {
  const response = await send('GET', `http://${SERVER}/api/v1/query?query=${encodeURIComponent(query)}`)
  const { data } = JSON.parse(response) as { data: { resultType: string; result: Sample[] } }
  assert.equal(data.resultType, 'vector')
  return data.result
}
