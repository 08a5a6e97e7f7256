import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { expect, it, onTestFinished } from 'vitest'
import { canRun } from '../../../../tools/test/prerequisite.ts'
import { sized, TIME_FACTOR } from '../../../../tools/test/time.ts'

const VOLUME_MIB = sized(32, 200)
// Each process mounts its volume in a private namespace, which disappears when the process exits.
const NAMESPACES = ['--user', '--map-root-user', '--mount']
const canMount = spawnSync('unshare', [...NAMESPACES, 'mount', '-t', 'tmpfs', 'tmpfs', '/mnt']).status === 0
const TITLE = 'three processes fill their volumes and then their memory, and each time refuse, drain and continue'

/** A replica that runs the steps named on its input, and prints the result of each. */
const PROGRAM = `
  import { execFileSync } from 'node:child_process'
  import { statfsSync } from 'node:fs'
  import { createInterface } from 'node:readline'
  import { setTimeout } from 'node:timers/promises'
  import { createNetwork, defineMap, defineWorkQueue } from '@mosaik/node'

  const network = await createNetwork('shop', {
    dataDir: '/mnt/data',
    replicas: 3,
    memoryLimit: '${Math.round(0.6 * VOLUME_MIB)}MiB',
    listen: ['/ip4/127.0.0.1/tcp/0/tls'],
    bootstrap: JSON.parse(process.argv[1]),
    logger: false,
  })
  const db = network.database('shop')
  const [files, receipts, jobs] = [db.writer(defineMap('files')), db.writer(defineMap('receipts')), db.writer(defineWorkQueue('jobs'))]
  const refusalOf = (write) => write.then(() => undefined, (error) => { if (error.code === 'ERR_FULL') return error.message; throw error })
  const until = async (holds) => { while (!(await holds())) await setTimeout(50) }
  const count = (name) => Number(new RegExp('^mosaik_groups_' + name + '\\\\S* (\\\\d+)', 'm').exec(network.metrics.text())?.[1] ?? 0)
  let written = 0

  /** Writes from four loops, until each has been refused five times in a row. Returns the last refusal. */
  async function fill(write) {
    const loop = async () => {
      for (let refused = 0; ; ) {
        const refusal = await refusalOf(write())
        if (refusal === undefined) { refused = 0; written++ }
        else if (++refused === 5) return refusal
        else await setTimeout(100)
      }
    }
    written = 0
    const [refusal] = await Promise.all([loop(), loop(), loop(), loop()])
    return { refusal, written }
  }

  const steps = {
    ready: () => network.ready(),
    fillDisk: () => fill(() => files.insert(crypto.randomUUID(), new Uint8Array(100_000))),
    files: () => files.when.current().then(() => files.size),
    removeFiles: async () => { for (const key of [...files.keys()]) await files.remove(key) },
    write: () => until(async () => (await refusalOf(files.insert(crypto.randomUUID(), new Uint8Array(100_000)))) === undefined),
    shrink: () => until(() => statfsSync('/mnt').bfree > statfsSync('/mnt').blocks / 2),
    enlarge: () => void execFileSync('mount', ['-t', 'tmpfs', '--options-source', 'disable', '-o', 'remount,size=${4 * VOLUME_MIB}m', 'tmpfs', '/mnt']),
    fillMemory: () => fill(() => jobs.add(new Uint8Array(50_000), { attempts: 1 })),
    work: () => void jobs.work((job) => db.transaction((tx) => void (tx.in(receipts).insert(job.id, 'sent'), tx.complete(job))), { concurrency: 8 }),
    drain: async () => {
      await until(() => jobs.counts.waiting + jobs.counts.active === 0)
      return { receipts: receipts.size, failed: jobs.counts.failed }
    },
    health: () => ({ isReady: network.isReady, storeFailures: count('store_failures') }),
  }
  console.log(JSON.stringify(network.local.addresses))
  for await (const step of createInterface(process.stdin)) console.log(JSON.stringify((await steps[step]()) ?? null))
  process.exit()`

async function start(bootstrap: readonly string[]) {
  const script = `mount -t tmpfs -o size=${VOLUME_MIB}m tmpfs /mnt && exec "$0" --conditions=@mosaik/source --input-type=module --eval "$1" "$2"`
  const child = spawn('unshare', [...NAMESPACES, 'sh', '-c', script, process.execPath, PROGRAM, JSON.stringify(bootstrap)], {
    cwd: import.meta.dirname,
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  const exited = once(child, 'exit')
  onTestFinished(async () => void (child.kill('SIGKILL'), await exited))
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]()
  const next = async () => JSON.parse((await lines.next()).value ?? expect.fail('the replica has exited'))
  return { addresses: await next(), run: (step: string) => (child.stdin.write(`${step}\n`), next()) }
}

it.runIf(canRun(TITLE, canMount ? undefined : 'unshare cannot mount in a user namespace'))(
  TITLE,
  async () => {
    const first = await start([])
    const replicas = [first, ...(await Promise.all([start(first.addresses), start(first.addresses)]))]
    const all = (step: string) => Promise.all(replicas.map(({ run }) => run(step)))
    const fill = async (step: string, cause: string): Promise<number> => {
      const results = await all(step)
      for (const { refusal } of results) expect(refusal).toContain(cause)
      return results.reduce((sum, { written }) => sum + written, 0)
    }
    await all('ready')

    const files = await fill('fillDisk', 'the disk of')
    expect(files * 100_000).toBeGreaterThan((VOLUME_MIB * 2 ** 20) / 4)
    expect(await all('files')).toEqual([files, files, files])
    await first.run('removeFiles')
    await all('write')
    await all('shrink')

    // The backlog would otherwise fill the volumes first.
    await all('enlarge')
    const jobs = await fill('fillMemory', 'memoryLimit')
    await all('work')
    expect(await all('drain')).toEqual(replicas.map(() => ({ receipts: jobs, failed: 0 })))
    await all('write')
    expect(await all('health')).toEqual(replicas.map(() => ({ isReady: true, storeFailures: 0 })))
  },
  sized(30_000, 90_000) * TIME_FACTOR,
)
