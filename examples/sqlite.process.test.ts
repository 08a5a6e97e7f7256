import { once } from 'node:events'
import { globSync, mkdtempDisposableSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { get } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { groupKey, readKeyOf } from '@mosaik/node'
import { afterEach, expect, it } from 'vitest'
import { parseAllDocuments } from 'yaml'
import { killAll, type } from '../tools/test/terminal.ts'
import { TIME_FACTOR } from '../tools/test/time.ts'
import { root } from '../tools/test/workspace.ts'

// The programs also load 'examples/tutorials/sqlite/schema.ts'.
afterEach(killAll)

it(
  'the shop of the tutorial sells each hat once, survives a kill, and answers mosaik sql',
  async () => {
    using room = mkdtempDisposableSync(join(tmpdir(), 'mosaik-'))
    const run = (command, env) => type(`npx -y pnpm@12 ${command}`, { MOSAIK_MACHINE_DIR: room.path, ...env })
    const sql = (words) => run(`mosaik sql ${words} --network-id shop`, { MOSAIK_CLI_GROUP_SECRET: 'shop key' })
    const replicas = ['1', '2', '3'].map((name) =>
      run('start examples/tutorials/sqlite/shop.ts', { MOSAIK_REPLICAS: '3', MOSAIK_DATA_DIR: join(room.path, name), PORT: '0' }),
    )
    const urls = await Promise.all(replicas.map((replica) => replica.first(/^http:.*/m)))
    const order = async (url) => (await fetch(`${url}/orders/hat`, { method: 'POST' })).json()
    const replies = await Promise.all(urls.map(order))
    expect(new Set(replies.map(({ id, soldOut }) => id ?? soldOut))).toEqual(new Set([1, 2, true]))
    await sql("'SELECT * FROM orders'").first(/^id {2}item {2}at\n 1 {2}hat {3}\d{4}-/m)

    replicas[0].kill()
    const script = join(room.path, 'script.sql')
    writeFileSync(script, "\uFEFFUPDATE orders SET item = 'béret';\r\nSELECT id, item FROM orders;\r\n")
    await sql(`--write --format csv < ${script}`).first(/^id,item\n1,béret\n2,béret\n/m)
    expect(await order(urls[1])).toMatchObject({ id: 3 })
    killAll()
    await Promise.all(replicas.map(({ ended }) => ended))
  },
  60_000 * TIME_FACTOR,
)

const manifest = (name) =>
  parseAllDocuments(readFileSync(join(root, `examples/tutorials/sqlite/kubernetes/${name}.yaml`), 'utf8'))
    .at(-1)
    .toJS().spec

/** The variables of a container. Without `MOSAIK_BOOTSTRAP`, the processes find each other on this machine. */
const variablesOf = ({ env }, secret) =>
  Object.fromEntries(
    env
      .filter(({ name }) => name !== 'MOSAIK_BOOTSTRAP')
      .map(({ name, value, valueFrom }) => [name, value ?? secret[valueFrom.secretKeyRef?.key]]),
  )

it(
  "the shop grows from one replica to three, and 'examples/tutorials/sqlite/server.ts' restores its scheduled backup after all disks are lost",
  async () => {
    using room = mkdtempDisposableSync(join(tmpdir(), 'mosaik-'))
    const [pod] = manifest('statefulset').template.spec.containers
    const [job] = manifest('backup').jobTemplate.spec.template.spec.containers
    const secret = { 'network-secret': 'a'.repeat(64), 'sql-key': 'shop key', 'sql-read-key': readKeyOf(groupKey('shop key')) }
    const shared = { MOSAIK_MACHINE_DIR: room.path, NODE_OPTIONS: `${process.env.NODE_OPTIONS} --conditions=@mosaik/source` }
    const start = (command, n, env) =>
      type(`cd examples/tutorials/sqlite && exec ${command}`, {
        ...shared,
        ...env,
        MOSAIK_DATA_DIR: join(room.path, 'data', `${n}`),
        HEALTH_PORT: join(room.path, `health-${n}`), // a Unix socket
        HOST: '127.0.0.1',
        PORT: '0',
      })
    const urlOf = (replica) => replica.first(/^http:.*/m)
    const order = async (replica, item) => (await fetch(`${await urlOf(replica)}/orders/${item}`, { method: 'POST' })).json()
    const stop = (replicas) => Promise.all(replicas.map((replica) => (replica.interrupt(), replica.ended)))
    const inJob = (script, container = job) =>
      type(`mosaik() { node ${root}/apps/mosaik/src/main.ts "$@"; }; set -e; cd ${room.path}; ${script}`, {
        ...shared,
        ...variablesOf(container, secret),
        MOSAIK_NETWORK_ID: 'shop',
        MOSAIK_LISTEN: '127.0.0.1:0',
      })

    const alone = start('node shop.ts', 1)
    await order(alone, 'hat')
    const added = [2, 3].map((n) => start('node shop.ts', n, { MOSAIK_REPLICAS: '3', MOSAIK_EXISTING: 'true' }))
    await Promise.all(added.map(urlOf))
    await stop([alone])
    const restarted = start('node shop.ts', 1, { MOSAIK_REPLICAS: '3' })
    expect(await order(restarted, 'hat')).toMatchObject({ id: 2 })
    await stop([restarted, ...added])

    const deploy = async (env) => {
      const pods = [1, 2, 3].map((n) => start(pod.command.join(' '), n, { ...variablesOf(pod, secret), ...env }))
      await Promise.all(pods.map(urlOf))
      return pods
    }
    const first = await deploy()
    for (const { httpGet } of [pod.readinessProbe, pod.livenessProbe]) {
      const [response] = await once(get({ socketPath: join(room.path, 'health-1'), path: httpGet.path, agent: false }), 'response')
      expect(response.resume().statusCode).toBe(200)
    }
    expect(await order(first[0], 'cap')).toMatchObject({ id: 3 })
    expect(await inJob(job.command.at(-1)).ended).toBe(0)
    killAll()
    await Promise.all(first.map(({ ended }) => ended))
    for (const lost of globSync(join(room.path, '{data,health-*}'))) rmSync(lost, { recursive: true })

    const second = await deploy()
    const [restorer] = manifest('restore').template.spec.containers
    const restore = restorer.command.join(' ').replace(/shop-\S+/, 'shop-*.gz')
    await inJob(`${restore}; mosaik jobs reminders ls --json`, restorer).first(/"order":3/)
    expect(await order(second[1], 'cap')).toMatchObject({ id: 4 })
    await stop(second)

    for (const socket of globSync(join(room.path, 'health-*'))) rmSync(socket)
    expect(await inJob('mosaik restore shop-*.gz --extract shop.db').ended).toBe(0)
    const third = await deploy({ SQL_KEY: 'second key', SQL_RESTORE: join(room.path, 'shop.db') })
    expect(await order(third[2], 'cap')).toMatchObject({ id: 4 })
    await stop(third)
  },
  200_000 * TIME_FACTOR,
)

it(
  'the bank of the tutorial goes through a kill of all members, a new column, a backup and a restore',
  async () => {
    using room = mkdtempDisposableSync(join(tmpdir(), 'mosaik-'))
    const run = (command, env) => type(`npx -y pnpm@12 ${command}`, { TMPDIR: room.path, MOSAIK_MACHINE_DIR: room.path, ...env })
    const mosaik = (command) => run(`mosaik ${command} --network-id bank`, { MOSAIK_CLI_GROUP_SECRET: 'first key' })
    const pay = (env) => run('start examples/tutorials/sqlite-machine/client.ts', env).first(/^CHECK constraint failed.*\n(\{.*\})$/m)
    let members = []
    const stop = () => Promise.all(members.map((member) => (member.kill(), member.ended)))
    const release = async (env) => {
      await stop()
      members = ['a', 'b', 'c'].map((name) => run(`start examples/tutorials/sqlite-machine/member.ts ${name}`, env))
      await Promise.all(members.map((member) => member.first(/^ready$/m)))
    }
    await release()
    expect(await pay()).toBe("{ id: 'ann', cents: 90 }")
    await release({ NEXT: '1' })
    expect(await pay()).toBe("{ id: 'ann', cents: 80 }")
    await mosaik('group bank upgrade').first(/ FILE [^]* disk +[\d.]+ [kK]i?B /)
    expect(await pay()).toBe("{ id: 'ann', cents: 70, payments: 1 }")

    const file = join(room.path, 'bank.db')
    expect(await mosaik(`backup ${file}`).ended).toBe(0)
    using backup = new DatabaseSync(file, { readOnly: true })
    expect(backup.prepare("SELECT cents FROM accounts WHERE id = 'bob'").get().cents).toBe(130)
    await release({ NEXT: '1', KEY: 'second', RESTORE: file })
    expect(await pay({ KEY: 'second' })).toBe("{ id: 'ann', cents: 60, payments: 2 }")
    await stop()
  },
  100_000 * TIME_FACTOR,
)
