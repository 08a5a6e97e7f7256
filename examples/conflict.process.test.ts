/** Follows docs/lost-disks.md, with 'examples/tutorials/sqlite/server.ts'. */
import { cpSync, mkdtempDisposableSync, renameSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { afterEach, expect, it } from 'vitest'
import { killAll, type } from '../tools/test/terminal.ts'
import { sized, TIME_FACTOR } from '../tools/test/time.ts'
import { root } from '../tools/test/workspace.ts'

afterEach(killAll)

function shopIn(room) {
  const path = (name) => join(room.path, name)
  const run = (command, env) =>
    type(`cd examples/tutorials/sqlite && exec node ${command} 2>&1`, {
      MOSAIK_MACHINE_DIR: room.path,
      NODE_OPTIONS: `${process.env.NODE_OPTIONS} --conditions=@mosaik/source`,
      ...env,
    })
  const start = (name, env) => run('server.ts', { MOSAIK_REPLICAS: '3', MOSAIK_DATA_DIR: path(name), PORT: '0', ...env })
  const mosaik = (words) =>
    run(`${root}/apps/mosaik/src/main.ts ${words}`, { MOSAIK_NETWORK_ID: 'shop', MOSAIK_CLI_GROUP_SECRET: 'shop key' })
  const urlOf = (replica) => replica.first(/^http:.*/m)
  const order = async (replica, item) =>
    expect(await (await fetch(`${await urlOf(replica)}/orders/${item}`, { method: 'POST' })).json()).toMatchObject({ item })
  const kill = (...replicas) => Promise.all(replicas.map((replica) => (replica.kill(), replica.ended)))
  const stop = (...replicas) => Promise.all(replicas.map((replica) => (replica.interrupt(), replica.ended)))
  const rescue = async (name) => {
    expect(await run(`rescue.ts ${path(name)} ${path(`${name}.db`)}`).ended).toBe(0)
    using file = new DatabaseSync(path(`${name}.db`), { readOnly: true })
    return Array.from(file.prepare('SELECT item FROM orders').iterate(), ({ item }) => item)
  }
  return { path, start, mosaik, urlOf, order, kill, stop, rescue }
}

it(
  "no order is lost when old machines return after a recovery, and 'examples/tutorials/sqlite/rescue.ts' saves their writes",
  async () => {
    using room = mkdtempDisposableSync(join(tmpdir(), 'mosaik-'))
    const { path, start, mosaik, urlOf, order, kill, stop, rescue } = shopIn(room)
    const [ann, bob, eve] = ['ann', 'bob', 'eve'].map((name) => start(name))
    await Promise.all([ann, bob, eve].map(urlOf))
    await order(eve, 'hat')
    await kill(eve)
    await order(ann, 'cap')
    await kill(ann, bob)

    const names = ['eve', 'joe', 'kim']
    const service = names.map((name) => start(name))
    await service[0].first(/sql waits: /)
    expect(await Promise.all(['sql', 'shop'].map((group) => mosaik(`group ${group} recover`).ended))).toEqual([0, 0])
    await order(service[0], 'scarf')

    const returned = [start('ann'), start('bob')]
    await Promise.all([...service, ...returned].map((replica) => replica.first(/is in conflict/)))
    await order(service[1], 'glove')
    const doctor = mosaik('doctor')
    await doctor.first(/sql is in conflict: \S+ \S+ serves on [^,]+,[^,]+,[^,]+: \d+ commands, recovered by recover\(\)$/m)
    await doctor.first(/sql is in conflict: \S+ \S+ waits on [^,]+,[^,]+: \d+ commands, founded$/m)
    expect(await doctor.ended).toBe(1)

    cpSync(path('bob'), path('copy'), { recursive: true }) // as on Kubernetes, while the replica waits
    await stop(...returned)
    renameSync(path('ann'), path('moved'))
    for (const saved of await Promise.all(['moved', 'copy'].map(rescue))) expect(saved).toEqual(['hat', 'cap'])
    expect(await mosaik(`sql --write "INSERT INTO orders (item) VALUES ('cap')"`).ended).toBe(0)

    // Simulated tests cover a stray directory too, so only the campaign pays for these processes.
    if (sized(false, true)) {
      const rehearsal = start('stray', { MOSAIK_REPLICAS: '1', MOSAIK_MACHINE_DIR: path('elsewhere') })
      for (let i = 0; i < 20; i++) await order(rehearsal, 'stray')
      await stop(rehearsal)
      const stray = start('stray')
      await stray.first(/is in conflict/)
      await kill(...service.splice(0), stray)
      const waiting = start('stray')
      service.push(...names.map((name) => start(name)))
      await Promise.all([waiting.first(/is in conflict/), ...service.map(urlOf)])
      await kill(waiting)
      expect(await rescue('stray')).toHaveLength(20)
    }
    await order(service[0], 'belt')
    const orders = mosaik(`sql --format csv "SELECT group_concat(item, ' ') FROM orders"`)
    expect(await orders.first(/^hat.*/m)).toBe('hat scarf glove cap belt')
    await kill(...service)
  },
  200_000 * TIME_FACTOR,
)

// In CI, raft's scenarios/conflicts.test.ts restores two volumes, and the test above follows the manual's steps for a conflict.
it(
  'the current replica waits beside two volumes from snapshots, and no order is lost',
  { tags: ['campaign'], timeout: 200_000 * TIME_FACTOR },
  async () => {
    using room = mkdtempDisposableSync(join(tmpdir(), 'mosaik-'))
    const { path, start, mosaik, urlOf, order, kill, stop, rescue } = shopIn(room)
    const lost = ['ann', 'bob']
    const before = ['eve', ...lost].map((name) => start(name))
    await Promise.all(before.map(urlOf))
    await order(before[0], 'hat')
    await kill(...before)
    for (const name of lost) cpSync(path(name), path(`${name}-snapshot`), { recursive: true })
    const since = ['eve', ...lost].map((name) => start(name))
    const orders = ['hat', ...Array.from({ length: 40 }, (_, i) => `cap${i}`)]
    for (const item of orders.slice(1)) await order(since[0], item)
    for (const [i, name] of sized([], ['eve', ...lost]).entries()) {
      await stop(since[i])
      await order((since[i] = start(name)), `rolled${i}`)
      orders.push(`rolled${i}`)
    }
    await kill(...since)

    const restored = lost.map((name) => start(`${name}-snapshot`))
    await order(restored[0], 'scarf')
    const eve = start('eve')
    await eve.first(/is in conflict/)
    const doctor = mosaik('doctor')
    await doctor.first(/sql is in conflict: \S+ \S+ waits on [^,]+: \d+ commands, founded$/m)
    expect(await doctor.ended).toBe(1)
    cpSync(path('eve'), path('copy'), { recursive: true })
    expect(await rescue('copy')).toEqual(orders)

    // The first test has a recovery too, so only the campaign pays for these processes.
    if (sized(false, true)) {
      expect(await mosaik(`backup ${path('shop.gz')} --exclude sql`).ended).toBe(0)
      await stop(...restored)
      restored.push(...['joe', 'kim'].map((name) => start(name, { MOSAIK_EXISTING: 'true' })))
      await restored.at(-1).first(/sql waits: /)
      expect(await Promise.all(['sql', 'shop'].map((group) => mosaik(`group ${group} recover`).ended))).toEqual([0, 0])
      await urlOf(eve)
      const items = () => mosaik(`sql --format csv "SELECT group_concat(item, ' ') FROM orders"`).first(/^hat.*/m)
      expect(await items()).toBe(orders.join(' '))
      expect(await rescue('ann-snapshot')).toEqual(['hat', 'scarf'])
      expect(await mosaik(`sql --write "INSERT INTO orders (item) VALUES ('scarf') RETURNING id"`).ended).toBe(0)
      expect(await items()).toBe([...orders, 'scarf'].join(' '))
    }
    await kill(eve, ...restored)
  },
)
