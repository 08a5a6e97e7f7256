/** Causes each alert in the recommended deployment, and applies the shipped rules to the metrics of its pods. */
import { shortId } from '@mosaik/core'
import { generateJwtKey, issueJwt } from '@mosaik/core/jwt'
import { defineMap, defineStream, defineTopic, defineWorkQueue, groupKey } from '@mosaik/node'
import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { VISITOR } from '../../apps/mosaik/src/monitor/index.ts'
import { startArchiver } from '../../apps/mosaik/test/history/simulated.ts'
import { openOutbox } from '../../packages/adapters/src/outbox.ts'
import { networkMetrics, publishNetworkName } from '../../packages/libp2p/src/metrics.ts'
import { type Deployment, type DeploymentOptions, inDeployment } from '../../packages/node/test/deployment.ts'
import { openSql } from '../../packages/sqlite/src/index.ts'
import { sqlMachine } from '../../packages/sqlite/test/support.ts'
import { canRun } from './prerequisite.ts'
import { missingPromtool, ruleProblems, RULES } from './promtool.ts'
import { sized } from './time.ts'
import { read } from './workspace.ts'

/** Simulated time between two scrapes, which the rules take for a minute. An incident lasts, so a test need not simulate all of it. */
const MINUTE = '5s'
const NO_COPY = { copy: false } as const
const Orders = defineMap('orders')
const rules = read(RULES)

/** Scrapes for some minutes, and calls `each` in every one. */
type Scrape = (minutes: number, each?: (minute: number) => unknown) => Promise<void>

interface Incident extends DeploymentOptions {
  /** All alerts that fire, each with the role of the pods that raise it, and the name in its summary. */
  readonly fires: readonly string[]
  play(shop: Deployment, scrape: Scrape): Promise<void>
}

const INCIDENTS: Readonly<Record<string, Incident>> = {
  'a rolling release': {
    fires: [],
    async play(shop, scrape) {
      for (const pod of [...shop.pods]) await Promise.all([shop.roll([pod]), scrape(1, () => shop.order())])
      await scrape(3)
    },
  },
  'all workers are dead': {
    fires: ['JobsWaiting replica mails', 'CursorLagging replica events'],
    async play(shop, scrape) {
      for (const pod of shop.workers) shop.kill(pod)
      await scrape(2)
      await shop.order()
      const events = shop.web[0].db.writer(defineTopic('events'), NO_COPY)
      await Promise.all(Array.from({ length: 1_000 }, (_, n) => events.append(n)))
      await shop.world.skip('15m')
      await scrape(17)
    },
  },
  'the clients are cut off': {
    fires: [
      'ClientOffline web shop',
      'ClientOffline worker shop',
      'NodeNotReady web shop',
      'NodeNotReady worker shop',
      'LeaseLost worker mails',
      'LeaseLost worker events',
    ],
    async play({ world, replicas }, scrape) {
      world.partition(replicas.map(({ network }) => network))
      await scrape(14)
    },
  },
  'a web pod loses its connections for a moment in every minute': {
    fires: ['CallsFailing web shop'],
    async play({ world, web: [{ network, db }] }, scrape) {
      await scrape(14, async () => {
        world.partition(network)
        await expect(db.writer(Orders).set('tea', 1, { timeout: 500 })).rejects.toThrow(/deadline has passed|nothing was sent/)
        world.heal()
        await db.writer(Orders).set('tea', 1)
      })
    },
  },
  'the workers cannot reach the issuer of their tickets': {
    fires: ['TicketExpiring worker shop'],
    async play({ pods }, scrape) {
      const key = generateJwtKey('HS256')
      let isCutOff = false
      for (const { network, endpoint, role } of pods)
        await network.discovery.keepTicket(() => {
          if (isCutOff && role === 'worker') throw new Error('the issuer is unreachable')
          return issueJwt({ key, peer: endpoint.id, issuedAt: endpoint.clock.now(), expiresIn: '1m' })
        })
      isCutOff = true
      await scrape(11) // The first tickets are still valid.
    },
  },
  'a replica with a quorum of 1 is cut off with a web pod': {
    fires: ['MajorityLost', 'CommandsSuperseded', 'ValuesDisplaced'].map((alert) => `${alert} replica shop`),
    database: { quorum: 1 },
    async play(shop, scrape) {
      const { world, replicas, web } = shop
      for (const pod of shop.workers) await shop.stop(pod)
      world.partition([replicas[2].network, web[0].network])
      await world.run('10s')
      await replicas[2].db.group.recover()
      for (const { db, name } of web) await db.ready().then(() => db.writer(Orders).insert('contested', name))
      world.heal()
      await scrape(6)
    },
  },
  'a release of the workers has bugs': {
    fires: [
      'JobsFailed replica invoices',
      'EntriesSkipped worker events',
      'SchemaMismatch worker prices',
      'StreamDropsItems web clicks',
      'StreamSkipsItems worker views',
    ],
    async play(shop, scrape) {
      const [[web], [worker, healthy]] = [shop.web, shop.workers]
      const fail = () => Promise.reject(new Error('a bug'))
      const Invoices = defineWorkQueue('invoices', {}, { attempts: 1 })
      worker.db.writer(Invoices, NO_COPY).work(fail)
      worker.db.writer(defineTopic('events')).consume('audit', fail, { attempts: 1 })
      worker.db.reader(defineMap('prices', { value: z.string() }))
      worker.network.streams.consume(defineStream('clicks'), { bufferSize: 1 })
      void Array.fromAsync(healthy.network.streams.consume(defineStream('clicks')))
      void Array.fromAsync(worker.network.streams.consume(defineStream('views', z.string())))
      const producers = ['clicks', 'views'].map((name) =>
        web.network.streams.produce(defineStream(name), { bufferSize: 1, lagging: 'drop' }),
      )
      const prices = web.db.writer(defineMap('prices'), NO_COPY)
      await web.db.writer(Invoices, NO_COPY).add(1)
      await Promise.all(producers.map((producer) => producer.when.subscribed()))
      await scrape(33, (n) => Promise.all([shop.order(), prices.insert('tea', n), ...producers.map((producer) => producer.send(n))]))
    },
  },
  'machines are misconfigured': {
    fires: ['ConnectionsRefused replica shop', 'ClockSkew replica shop', 'ConnectionsStall web shop', 'MetricsOverflowed web'],
    async play({ world, replicas: [leader], web: [{ endpoint }] }, scrape) {
      const bootstrap = leader.network.local.addresses
      await scrape(34, async () => {
        await using _stranger = await world.node('shop', { bootstrap, logger: false, secret: 'the secret of another network' })
        await using _early = await world.node('shop', { bootstrap, logger: false, clockSkew: '1h' })
        // Simulated connections have no heartbeats, so the test counts as the real transport does.
        networkMetrics(endpoint.metrics, { network: shortId(endpoint.networkId) }).suspects.add()
        await world.run('1s')
      })
      for (let user = 0; user < 15_000; user++) endpoint.metrics.counter('logins', { user: `${user}` })
      await scrape(1)
    },
  },
  'a firewall separates a replica from the others': {
    fires: ['MembersApart replica shop', 'GroupOffline replica shop', 'NodeNotReady replica shop'],
    async play({ world, replicas }, scrape) {
      world.partition(replicas[2].network, [replicas[0].network, replicas[1].network])
      await scrape(15)
    },
  },
  'the leader keeps changing': {
    fires: ['LeaderUnstable replica shop'],
    play: (shop, scrape) => scrape(23, () => shop.replicas[0].db.group.transferLeadership(shop.replicas[1].endpoint.id)),
  },
  'the memory fills': {
    fires: ['MemoryFilling replica shop'],
    memoryLimit: sized(2 ** 20, undefined),
    play: (shop, scrape) => shop.leaveRoom(100_000).then(() => scrape(6)),
  },
  'the memory is full': {
    fires: ['GroupFull replica shop', 'MemoryFilling replica shop'],
    memoryLimit: 2 ** 20,
    play: (shop, scrape) => shop.leaveRoom(-1_000).then(() => scrape(6)),
  },
  "a replica's memory is faulty": {
    fires: ['MemberDiverged replica shop'],
    database: { retention: { entries: 16 } },
    async play(shop, scrape) {
      shop.replicas[2].db.host.root.state.token++
      for (let n = 0; n < 20; n++) await shop.order()
      await scrape(3)
    },
  },
  "a group's state has a value that no snapshot can hold": {
    fires: ['SnapshotsSkipped replica links'],
    async play(shop, scrape) {
      const machine = { name: 'links', apply() {}, query() {}, snapshot: () => new URL('https://example.com'), install() {} }
      const [group] = shop.replicas.map(({ network }) =>
        network.groups.join({ key: groupKey('links'), machine, retention: { entries: 4 } }),
      )
      for (let n = 0; n < 10; n++) await group.execute(n)
      await scrape(3)
    },
  },
  'two releases store different rows while the third member is away': {
    fires: ['StatesDiffer replica test'],
    volume: 2 ** 30,
    async play(shop, scrape) {
      const groups = shop.replicas.map(({ network }, i) => {
        const machine = sqlMachine('CREATE TABLE t (v)')
        const { apply } = machine
        machine.apply = (_, context) => apply(`INSERT INTO t VALUES (${i})`, context)
        return network.groups.join({ key: groupKey('test'), machine, replicas: 3 })
      })
      await scrape(2)
      await groups[2].close()
      await groups[0].execute('')
      await scrape(4)
    },
  },
  'a replica has run a database alone, and then meets that of the others': {
    fires: ['GroupInConflict replica test', 'GroupOffline replica test'],
    volume: 2 ** 30,
    async play({ replicas }, scrape) {
      const join = ({ network }, count) =>
        network.groups.join({ key: groupKey('test'), machine: sqlMachine('CREATE TABLE t (v)'), replicas: count })
      const rehearsal = join(replicas[2], 1)
      await rehearsal.execute('INSERT INTO t VALUES (1)')
      await rehearsal.close()
      const [serving] = [join(replicas[0], 2), join(replicas[1], 2)]
      await serving.execute('INSERT INTO t VALUES (2)')
      join(replicas[2], 2)
      await scrape(5)
    },
  },
  'a volume fills, and then fails': {
    fires: ['DiskFilling replica', 'DiskShort replica', 'GroupFailed replica shop', 'GroupOffline replica shop'],
    volume: 4_000_000,
    async play(shop, scrape) {
      const { volume } = shop.replicas[2]
      volume.put('/other', new Uint8Array(3_800_000 - volume.used))
      await scrape(8, () => shop.order())
      volume.shape({ size: 0 })
      await scrape(5, () => shop.web[0].db.writer(Orders).insert('large', new Uint8Array(100_000)))
    },
  },
  'all disks are slow': {
    fires: ['CommitsSlow replica shop', 'CallsFailing replica shop'],
    volume: 2 ** 30,
    async play(shop, scrape) {
      for (const { volume } of shop.replicas) volume.shape({ size: 2 ** 30, writeLatency: 600 })
      await scrape(18, () => shop.order())
    },
  },
  "a follower's disk hangs": {
    fires: ['MemberLagging replica shop', 'NodeNotReady replica shop'],
    volume: 2 ** 30,
    async play(shop, scrape) {
      shop.replicas[2].volume.shape({ size: 2 ** 30, writeLatency: Infinity })
      await Promise.all(Array.from({ length: 1_000 }, () => shop.order()))
      await scrape(17)
    },
  },
  'an outbox has a row that does not fit, and a full queue': {
    fires: ['OutboxWaiting web receipts', 'OutboxRejected web receipts'],
    volume: 2 ** 30,
    async play({ replicas, web: [web] }, scrape) {
      for (const { network } of replicas) openSql(network, { key: groupKey('sql') })
      const sql = openSql(web.network, { key: groupKey('sql') })
      const receipts = await openOutbox(sql, web.db, defineWorkQueue('receipts', { data: z.number() }, { capacity: 1 }))
      await sql.batch([`INSERT INTO mosaik_jobs (queue, data) VALUES ('receipts', '"text"')`, receipts.toAdd(1), receipts.toAdd(2)])
      await scrape(21)
    },
  },
  'the volume of the continuous backup fills': {
    fires: ['BackupStopped replica shop'],
    async play(shop, scrape) {
      const { world, replicas } = shop
      const network = await world.node('shop', { bootstrap: replicas[0].endpoint.addresses, discovery: { tags: [VISITOR] } })
      const archiver = startArchiver(network, world.disk('backups').mount())
      await scrape(3, () => shop.order())
      world.disk('backups').shape({ size: 0 })
      await Promise.all([scrape(10), expect(archiver.done).rejects.toThrow('cannot be written')])
    },
  },
}

/** Plays an incident, and returns the series that the rules read, with a value for each minute. */
function record(incident: Incident): Promise<{ series: Map<string, string[]>; minutes: number }> {
  return inDeployment(async (shop) => {
    const series = new Map<string, string[]>()
    let minutes = 0
    const scrape: Scrape = async (count, each) => {
      for (const end = minutes + count; minutes < end; minutes++) {
        await Promise.all([each?.(minutes), shop.world.run(MINUTE)])
        for (const { role, name: instance, endpoint } of shop.pods) {
          // `mosaik serve` responds in the Prometheus format, and `healthHandler` in OpenMetrics.
          const text = endpoint.metrics.text({ format: role === 'replica' ? 'prometheus' : 'openmetrics' })
          for (const [, name, labels = '', value] of text.matchAll(/^(mosaik\w+)(?:\{(.*)\})? (\S+)$/gm)) {
            const key = `${name}{job="${role}",instance="${instance}",${labels}}`
            if (rules.includes(name)) series.set(key, Object.assign(series.get(key) ?? [], { [minutes]: value }))
          }
        }
      }
    }
    // A simulated endpoint does not publish its network's name.
    for (const { endpoint } of shop.pods) publishNetworkName(endpoint.metrics, 'shop', endpoint.networkId, new AbortController().signal)
    await scrape(1, () => shop.order())
    await incident.play(shop, scrape)
    return { series, minutes }
  }, incident)
}

describe.runIf(canRun('incidents', missingPromtool))('incidents', () => {
  it('cover every alert', () => {
    const fired = Object.values(INCIDENTS).flatMap(({ fires }) => fires.map((alert) => alert.split(' ', 1)[0]))
    expect(new Set(fired)).toEqual(new Set(rules.match(/(?<=alert: Mosaik)\w+/g)))
  })

  it.each(Object.entries(INCIDENTS).slice(0, sized(5, Infinity)))('%s', async (_, incident) => {
    const { series, minutes } = await record(incident)
    const input_series = Array.from(series, ([key, values]) => ({
      series: key,
      values: `${Array.from(values, (value) => value ?? 'stale').join(' ')} stale`,
    }))
    const exp_samples = incident.fires
      .map((alert) => alert.split(' '))
      .map(([alert, role, name]) => ({ labels: `{alertname="Mosaik${alert}",job="${role}"${name ? `,name="${name}"` : ''}}`, value: 1 }))
    const expr = 'group by (alertname, job, name) (count_over_time(ALERTS{alertstate="firing"}[2h]))'
    expect(ruleProblems([{ input_series, promql_expr_test: [{ expr, eval_time: `${minutes - 1}m`, exp_samples }] }])).toBeUndefined()
  })
})
