/** Plays 'examples/recipes/owners/rooms.ts' in virtual time. The checks share no code with the recipe. */
import { defineLocks, defineMap, fileLog } from 'mosaik'
import { simWorld } from 'mosaik/testing'
import { expect, it } from 'vitest'
import { sized } from '../tools/test/time.ts'
import { Append, hostRooms } from './recipes/owners/rooms.ts'

const ROOMS = Array.from({ length: sized(100, 1_000) }, (_, i) => `room ${i}`)
/** The rooms that both gateways edit all the time. */
const BUSY = ROOMS.slice(0, 4)
const LONGEST_WAIT = 20_000

/** Three replicas on disks, pods that are clients, and two gateways that send the edits. The replicas may host rooms too. */
class Service {
  replicas = []
  pods = []
  gateways = []
  /** The confirmed edits of each author in each room. */
  authors = new Map()
  replies = []
  /** The time since which a majority of the replicas has been running. */
  majoritySince = 0
  #bootstrap = []
  #disks = new Map()

  constructor(world, replicasHostRooms) {
    this.world = world
    this.replicasHostRooms = replicasHostRooms
  }

  async start() {
    this.#bootstrap = (await this.node()).local.addresses
    for (const name of ['a', 'b', 'c']) {
      const disk = this.world.disk(name)
      const replica = await this.node({ replicas: 3, groups: { storage: (id) => fileLog(`/data/${id}`, { disk: disk.mount() }) } })
      this.#disks.set(replica.local.id, disk)
      this.replicas.push(this.#replicate(replica))
    }
    for (let i = 0; i < 4; i++) await this.addPod()
    for (let i = 0; i < 2; i++) {
      const node = await this.node()
      this.gateways.push({ node, append: node.functions.caller(Append) })
    }
    await Promise.all([...this.replicas, ...this.pods].map((node) => node.ready()))
    this.majoritySince = this.world.now
  }

  node(options = {}) {
    return this.world.node('rooms', { bootstrap: this.#bootstrap, logger: false, ...options })
  }

  async addPod() {
    this.pods.push(this.#host(await this.node({ client: true })))
  }

  pick(nodes) {
    return nodes[this.world.prng.uint32() % nodes.length]
  }

  takePod() {
    const pod = this.pick(this.pods)
    this.pods = this.pods.filter((other) => other !== pod)
    return pod
  }

  get leader() {
    return this.replicas.find((node) => node.database('rooms').group.isLeader) ?? this.replicas[0]
  }

  cutPower(replica) {
    this.world.vanish(replica)
    this.#disks.get(replica.local.id).cutPower()
  }

  async restart(replica) {
    this.replicas[this.replicas.indexOf(replica)] = this.#replicate(await this.world.restart(replica))
  }

  /** Sends an author's next edit, and repeats it until it is confirmed. */
  async edit({ append }, room, author) {
    const confirmed = this.authors.getOrInsert(`${room}/${author}`, [])
    const number = confirmed.length + 1
    const began = this.world.now
    const waited = () => this.world.now - Math.max(began, this.majoritySince)
    let reply
    while (reply === undefined) {
      reply = await append.call({ room, author, number, text: `${author}#${number}` }, { key: room }).catch(() => undefined)
      if (waited() > LONGEST_WAIT) throw new Error(`${room} was not served for ${waited()} ms`)
      if (reply === undefined) await this.world.run(100)
    }
    confirmed.push(`${author}#${number}`)
    this.replies.push({ room, edit: `${author}#${number}`, reply })
  }

  /** Edits every room once, within the next second. */
  async editAll() {
    await Promise.all(
      ROOMS.map(async (room, i) => {
        await this.world.run(100 * (i % 10))
        await this.edit(this.pick(this.gateways), room, 'wave')
      }),
    )
  }

  #replicate(replica) {
    replica.database('rooms')
    return this.replicasHostRooms ? this.#host(replica) : replica
  }

  /** Signs each edit with the pod that receives it, so that the stored text shows who has written it. */
  #host(node) {
    const sign = (edit) => ({ ...edit, text: `${edit.text}@${node.local.id} ` })
    const functions = {
      caller: (definition) => node.functions.caller(definition),
      serve: (definition, implementation) => node.functions.serve(definition, (edit, call) => implementation(sign(edit), call)),
    }
    hostRooms(functions, node.database('rooms')).catch((error) => {
      if (error.code !== 'ERR_CLOSED') throw error
    })
    return node
  }
}

/** Each fault may return the step that ends it. That step comes only when every room has been served. */
const FAULTS = {
  'a pod joins': (service) => service.addPod(),
  'a pod stops': (service) => service.takePod().close(),
  'a pod is killed, or its host fails'(service) {
    service.world[service.pick(['crash', 'vanish'])](service.takePod())
  },
  'a pod or the leader pauses'(service) {
    const node = service.pick([...service.pods, service.leader])
    service.world.pause(node)
    return () => service.world.resume(node)
  },
}

const PARTITIONS = {
  'a pod and the leader are cut off'(service) {
    return service.world.partition([service.pick(service.pods), service.leader])
  },
  'a pod reaches the gateways, but not the replicas'(service) {
    return service.world.partition(service.pick(service.pods), service.replicas)
  },
  'the gateways disagree about a pod'(service) {
    return service.world.partition(service.pick(service.pods), service.gateways[0].node)
  },
  async 'two replicas lose power, and one returns'(service) {
    const [first, second] = service.replicas
    service.majoritySince = Infinity
    for (const replica of [first, second]) service.cutPower(replica)
    await service.world.run('12s')
    await service.restart(first)
    service.majoritySince = service.world.now
    return () => service.restart(second)
  },
}

/** Records each commit to the rooms and to their locks, on a client that no fault touches. */
async function observe(service) {
  const db = (await service.node({ client: true })).database('rooms')
  const rooms = db.reader(defineMap('rooms'))
  const owners = db.reader(defineLocks('owners'))
  await db.ready()
  const events = []
  const record = async (source) => {
    for await (const event of source) events.push(event.type === 'reset' ? { ...event, locks: owners.snapshot() } : event)
  }
  for (const source of [rooms.watch(), owners.changes()]) record(source).catch(() => {})
  return { rooms, owners, events }
}

const editsIn = (text) => text.split(' ').filter(Boolean)

/** Replays the commits. Each must add one edit to what was there, and come from the pod that held the room's lock then. */
function faultsInHistory(events) {
  const holders = new Map()
  const texts = new Map()
  const faults = []
  for (const event of events.toSorted((a, b) => a.version.index - b.version.index)) {
    // The observer loads its copies again if it has missed commits while its replica was down. Only the final checks cover those.
    if (event.type === 'reset') {
      holders.clear()
      for (const [name, [holder]] of event.locks) holders.set(name, holder.peer)
      for (const { key, value } of event.entries ?? []) texts.set(key, value.text)
      continue
    }
    if (event.method === 'grant') holders.set(event.name, event.holder.peer)
    else if (event.method === 'release') holders.delete(event.name)
    else if (event.entries === undefined) faults.push(`the observer has missed commits: ${event.type}`)
    for (const { key, value } of event.entries ?? []) {
      const added = editsIn(value.text).at(-1)
      if (value.text !== `${texts.get(key) ?? ''}${added} `) faults.push(`${key}: ${added} has replaced other edits`)
      if (!added.endsWith(`@${holders.get(key)}`)) faults.push(`${key}: ${added} was written while the owner was ${holders.get(key)}`)
      texts.set(key, value.text)
    }
  }
  return faults
}

async function play(world, seed) {
  const service = new Service(world, seed % 3 === 0)
  await service.start()
  const { rooms, events } = await observe(service)
  let isOver = false
  async function keepEditing(gateway, room, author) {
    while (!isOver) {
      await service.edit(gateway, room, author)
      await world.run(world.prng.uint32() % 1_000)
    }
  }
  async function playFaults() {
    await service.editAll()
    // At full size, the seeds take turns with the partitions.
    const partitions = Object.entries(PARTITIONS).filter((_, i, all) => sized(true, i === seed % all.length))
    const left = [...Object.entries(FAULTS), ...partitions]
    while (left.length > 0) {
      const [[name, begin]] = left.splice(world.prng.uint32() % left.length, 1)
      const inFlight = ROOMS.slice(0, 50).map((room) => service.edit(service.pick(service.gateways), room, 'early'))
      await world.run(world.prng.uint32() % 30)
      const steps = Promise.all([begin(service), service.editAll(), ...inFlight])
      const [end] = await steps.catch((cause) => Promise.reject(new Error(`failed after this fault: ${name}`, { cause })))
      await end?.()
      await world.run('5s')
    }
    isOver = true
  }
  await Promise.all([playFaults(), ...BUSY.flatMap((room) => service.gateways.map((gateway, i) => keepEditing(gateway, room, `busy${i}`)))])
  await rooms.when.current()
  await world.run('1s')

  const stored = new Map()
  for (const [room, { text }] of rooms)
    for (const edit of editsIn(text)) stored.getOrInsert(`${room}/${edit.split('#')[0]}`, []).push(edit.split('@')[0])
  expect(stored).toEqual(service.authors)
  expect(service.replies.filter(({ room, edit, reply }) => !reply.includes(`${edit}@`) || !rooms.get(room).text.startsWith(reply))).toEqual(
    [],
  )
  expect(faultsInHistory(events).slice(0, 5)).toEqual([])
  const seen = events.flatMap(({ type, entries = [] }) => (type === 'reset' ? [] : entries))
  const hasReloaded = events.some(({ type, entries = [] }) => type === 'reset' && entries.length > 0)
  if (hasReloaded) expect(seen.length / service.replies.length).toBeGreaterThan(0.5)
  else expect(seen).toHaveLength(service.replies.length)
}

const SEEDS = Array.from({ length: 30 }, (_, i) => i + 1)

it.each(sized([2], SEEDS))('no edit is lost or doubled, only owners write, and every room is served within 20 s: seed %d', async (seed) => {
  await using world = simWorld({ seed, latency: { min: 1, max: 10 }, traceLines: 0 })
  await world.run(() => play(world, seed), { within: '30m' })
})

it('rooms stay through an election, move to a new pod without an edit, and are released after five minutes', async () => {
  await using world = simWorld({ seed: 1, traceLines: 0 })
  async function story() {
    const service = new Service(world, false)
    await service.start()
    const { owners } = await observe(service)
    const [gateway] = service.gateways
    const names = ROOMS.slice(0, 40)
    await gateway.append.when.available({ minimumOf: 4 })
    await Promise.all(names.map((room) => service.edit(gateway, room, 'ann')))
    await owners.when.current()
    const before = owners.snapshot()
    expect(before.size).toBe(40)

    world.crash(service.leader)
    await world.run('10s')
    expect(owners.snapshot()).toEqual(before)

    await service.addPod()
    await world.run('10s')
    const staying = names.filter((room) => gateway.append.ownerOf(room) === before.get(room)[0].peer)
    expect(staying.length).toBeLessThan(40)
    expect(new Set(owners.snapshot().keys())).toEqual(new Set(staying))

    await world.run('5m')
    expect(owners.snapshot().size).toBe(0)
  }
  await world.run(story, { within: '30m' })
})
