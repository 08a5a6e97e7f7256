import { describe, expect, it, onTestFinished } from 'vitest'
import { defineMap, groupKey } from '../../src/index.ts'
import { DISKS, DisksAndPods, PODS } from '../disks-and-pods.ts'

const Orders = defineMap('orders')

function counter() {
  let count = 0
  return { name: 'counter', apply: () => ++count, query: () => count, snapshot: () => count, install: (given) => void (count = given) }
}

const withMap = (orders, group = orders.group) => ({ group, orders, write: (options) => orders.increment('count', 1, options) })

const FORMS = {
  'a database': (node) => {
    const db = node.database('shop', { retention: { entries: 8 } })
    return withMap(db.writer(Orders), db.group)
  },
  'a standalone Map': (node) => withMap(node.collections.writer(Orders, { retention: { entries: 8 } })),
  "a user's group": (node) => {
    const group = node.groups.join({ key: groupKey('counter'), machine: counter(), retention: { entries: 8 } })
    return { group, write: (options) => group.execute('add', options) }
  },
}

const named = (prefix, from, count) => Array.from({ length: count }, (_, i) => `${prefix}-${from + i}`)

class Fleet extends DisksAndPods {
  constructor(seed, open = FORMS['a database']) {
    super(seed, open)
    onTestFinished(() => this.world.close())
  }

  get leader() {
    return this.running.find((name) => this.at(name).group.isLeader)
  }

  statusOf(name) {
    const { members } = this.at(this.leader).group.status()
    return members.find(({ peerId }) => peerId === this.node(name).local.id)
  }

  get voters() {
    return this.running.filter((name) => this.statusOf(name)?.standing === 'voter').sort()
  }

  /** Starts one process a second, so that their ages differ. */
  async grow(names, options) {
    for (const name of names) {
      await this.launch([name], options)
      await this.world.run('1s')
    }
  }

  write(name, timeout = '5s') {
    const outcome = this.at(name).write({ timeout })
    return this.world.run(outcome.then(() => 'ok').catch(({ code }) => code))
  }
}

describe.each(Object.entries(FORMS))('%s', (form, open) => {
  it('gives a seat back to a restarted replica, so that scaling in needs no close()', async () => {
    const fleet = new Fleet(`seats ${form}`, open)
    const all = named('disk', 0, 6)
    await fleet.grow(all)
    await fleet.world.run('15s')
    let most = 0
    for (const name of all.toReversed()) {
      await fleet.stop([name], 'kill')
      await fleet.world.run('5s')
      await fleet.start([name])
      const { members } = fleet.at(name).group
      members.listen(() => (most = Math.max(most, members.value.filter(({ standing }) => standing === 'voter').length)))
    }
    await fleet.world.run('1s')
    expect([fleet.voters, most]).toEqual([all.slice(0, 5), 5])
    await fleet.stop(all.slice(3), 'kill')
    expect(await fleet.write('disk-0')).toBe('ok')
  })

  it('with replicas: 1, gives no vote to a second process', async () => {
    const fleet = new Fleet(`one ${form}`, open)
    await fleet.grow(['disk-web', 'disk-worker'], { replicas: 1 })
    await fleet.world.run('15s')
    expect(fleet.voters).toEqual(['disk-web'])
    await fleet.stop(['disk-web'], 'close')
    await fleet.start(['disk-web'], { replicas: 1 })
    await fleet.world.run('1s')
    await fleet.stop(['disk-worker'], 'kill')
    expect(await fleet.write('disk-web')).toBe('ok')
  })

  it('remembers in its snapshots that pods are no replacements, and waits for its disks or for recover()', async () => {
    const fleet = new Fleet(`mixed ${form}`, open)
    await fleet.start(DISKS)
    await fleet.start(PODS)
    await fleet.world.run('11s')
    expect(fleet.statusOf('pod-0').reason).toMatch(/has no disk/)
    for (let i = 0; i < 50; i++) await fleet.write('pod-0')
    await fleet.stop([...DISKS, ...PODS], 'power cut')
    await fleet.start(DISKS)
    await fleet.start(PODS)

    for (const name of DISKS) await fleet.stop([name], 'close')
    expect(await fleet.write('pod-0', '1m')).toBe('ERR_OFFLINE')
    expect(fleet.warnings.filter((text) => /^pod-0.*waits for its voters on disk/.test(text))).not.toEqual([])
    await fleet.world.run(fleet.at('pod-0').group.recover())
    expect(await fleet.write('pod-0')).toBe('ok')
    await fleet.until(() => fleet.voters.length === 3)
  })

  it('gives no further seat to a pod with less memory', async () => {
    const fleet = new Fleet(`limits ${form}`, open)
    await fleet.grow(named('large', 0, 3), { replicas: 3, memoryLimit: 2 ** 30 })
    await fleet.grow(named('small', 0, 2), { replicas: 3, memoryLimit: 2 ** 20 })
    await fleet.world.run('15s')
    expect([fleet.voters, fleet.statusOf('small-0').reason]).toEqual([named('large', 0, 3), 'has less space in memory than the voters'])
  })

  it('outlives the zone that came up first', async () => {
    const fleet = new Fleet(`zones ${form}`, open)
    for (const zone of 'abc') await fleet.grow(named(`disk-${zone}`, 0, 3), { replicas: 3, zone })
    await fleet.world.run('15s')
    expect(fleet.voters.map((name) => fleet.statusOf(name).zone).join('')).toBe('aabbc')
    await fleet.stop(named('disk-a', 0, 3), 'power cut')
    expect(await fleet.write('disk-b-0')).toBe('ok')
  })
})

it('a voter above 80 % of its memory gives way before it is full', async () => {
  const fleet = new Fleet('gives way')
  await fleet.grow(named('small', 0, 3), { replicas: 3, memoryLimit: 2 ** 20 })
  await fleet.grow(named('large', 0, 3), { replicas: 3, memoryLimit: 2 ** 30 })
  await fleet.world.run('15s')
  for (let i = 0; i < 30; i++) {
    await fleet.world.run(fleet.at('large-0').orders.insert(`order ${i}`, 'x'.repeat(50_000)))
    await fleet.world.run('500ms')
  }
  expect(fleet.voters).toEqual(named('large', 0, 3))
})

it('with replicas: 2, the third voter gives up its seat when it runs short of memory', async () => {
  const fleet = new Fleet('third seat')
  await fleet.grow(named('pod', 0, 3), { replicas: 2, memoryLimit: 2 ** 20 })
  await fleet.world.run('15s')
  expect(fleet.voters).toHaveLength(3)
  const own = fleet.node('pod-2').collections.writer(defineMap('own'), { replicas: 1 })
  await fleet.world.run(own.insert('ballast', 'x'.repeat(900_000)))
  await fleet.world.run('1s')
  expect(fleet.voters).toEqual(['pod-0', 'pod-1'])
})

describe('an automatic recovery of eight pods', () => {
  async function eight(seed) {
    const fleet = new Fleet(seed)
    await fleet.grow(named('pod', 0, 8))
    await fleet.world.run('15s')
    return fleet
  }

  it('is not made by three that are cut off, even if a new pod that knows no better goes first', async () => {
    const fleet = await eight('cut off 2')
    const { lineage } = fleet.at('pod-0').group
    fleet.world.partition(named('pod', 0, 5).map((name) => fleet.node(name)))
    await fleet.launch(['new-0'])
    const minority = ['new-0', ...named('pod', 5, 3)]
    const ids = minority.map((name) => fleet.node(name).local.id)
    expect(
      ids.every((id) => id >= ids[0]),
      'the lowest id has the first turn',
    ).toBe(true)
    expect(await fleet.write('pod-5', '4m')).not.toBe('ok')
    expect(fleet.at('pod-5').group.status().missing).toMatch(/4 of the 5 members .*more than half of the former members/)
    expect(minority.map((name) => fleet.at(name).group.lineage)).toEqual(Array(4).fill(lineage))
  })

  it('waits for new pods if most were killed', async () => {
    const fleet = await eight('new pods')
    await fleet.stop(named('pod', 0, 5), 'kill')
    expect(await fleet.write('pod-5', '1m')).not.toBe('ok')
    await fleet.launch(named('new', 0, 2))
    expect(await fleet.write('pod-5', '40s')).toBe('ok')
  })

  it('needs only `replicas` pods after five minutes', async () => {
    const fleet = await eight('five minutes')
    await fleet.stop(named('pod', 0, 5), 'kill')
    expect(await fleet.write('pod-5', '295s')).not.toBe('ok')
    expect(await fleet.write('pod-5', '20s')).toBe('ok')
  })

  it('does not wait for pods that have closed', async () => {
    const fleet = await eight('closed')
    await fleet.stop(named('pod', 3, 5), 'close')
    await fleet.stop(['pod-0', 'pod-1'], 'kill')
    await fleet.launch(named('new', 0, 2))
    expect(await fleet.write('pod-2', '45s')).toBe('ok')
  })
})

it('a strong read costs the same beside many pods', async () => {
  async function eventsOfReads(pods) {
    const fleet = new Fleet('reads')
    await fleet.start(DISKS)
    await fleet.start(named('pod', 0, pods))
    await fleet.world.run('12s')
    const before = fleet.world.trace.events
    for (let i = 0; i < 50; i++) await fleet.world.run(fleet.at('pod-0').orders.when.current())
    return fleet.world.trace.events - before
  }
  expect(await eventsOfReads(10)).toBeLessThan(1.5 * (await eventsOfReads(2)))
})

it.each(['disk-0', 'pod-0'])('the only replica, %s, is ready at once at each start', async (name) => {
  const fleet = new Fleet('only')
  for (const how of ['close', 'kill', 'power cut']) {
    const began = fleet.world.now
    await fleet.start([name], { replicas: 1 })
    expect([await fleet.write(name), fleet.world.now - began < 100]).toEqual(['ok', true])
    await fleet.stop([name], how)
  }
})

describe('a leader that is 80 ms from two voters beside each other', () => {
  function place(fleet, far) {
    for (const [a, b] of [DISKS.slice(0, 2), DISKS.slice(1), [DISKS[0], DISKS[2]]])
      fleet.world.shapePath(fleet.node(a), fleet.node(b), { latency: a === far || b === far ? 40 : 1, jitter: 0.02 })
  }

  async function started(seed) {
    const fleet = new Fleet(seed)
    await fleet.start(DISKS)
    await fleet.write('disk-0')
    return fleet
  }

  it.each([1, 2, 3])('hands over after a minute, and at most once in ten minutes: seed %i', async (seed) => {
    const fleet = await started(`far ${seed}`)
    for (const [stays, moves] of [
      ['60s', '45s'],
      ['550s', '60s'],
    ]) {
      const far = fleet.leader
      place(fleet, far)
      await fleet.world.run(stays)
      expect(fleet.leader).toBe(far)
      await fleet.world.run(moves)
      expect(DISKS.filter((name) => name !== far)).toContain(fleet.leader)
    }
  })

  it.each(['another voter', 'itself'])('stays for ten minutes after a transfer from %s', async (from) => {
    const fleet = await started(`pinned ${from}`)
    const far = DISKS.find((name) => (name === fleet.leader) === (from === 'itself'))
    place(fleet, far)
    await fleet.world.run(fleet.at(far).group.transferLeadership(fleet.node(far).local.id))
    await fleet.world.run('590s')
    expect(fleet.leader).toBe(far)
    await fleet.world.run('30s')
    expect(fleet.leader).not.toBe(far)
  })
})
