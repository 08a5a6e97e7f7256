import { createCollections, defineMap } from '@mosaik/collections'
import type { CollectionGroup } from '@mosaik/collections'
import type { Endpoint } from '@mosaik/core'
import { simWorld } from '@mosaik/core/testing'
import type { SimDisk, SimWorld } from '@mosaik/core/testing'
import { createDiscovery } from '@mosaik/discovery'
import type { Discovery } from '@mosaik/discovery'
import * as entries from '../../src/wire/entry-codec.ts'
import * as messages from '../../src/wire/message-codec.ts'
import { createGroups, fileLog, groupKey, memoryLog } from '../../src/index.ts'
import type { GroupEvent, Groups, LogStore } from '../../src/index.ts'
import { Journal } from '../group/world.ts'
import { release } from './released.ts'
import type { Release } from './released.ts'

export const released: Release = release('c52e8b1')
export const current: Release = {
  createCollections,
  createDiscovery,
  createGroups,
  defineMap,
  entries,
  fileLog,
  groupKey,
  memoryLog,
  messages,
}

export type Storage = 'memory' | 'disk'

/** What a program does in the group, whatever the group replicates. */
export interface Part {
  readonly group: CollectionGroup
  /** Writes a line that nobody has written before. Returns whether it was new. */
  write(line: string): Promise<boolean>
  /** All lines on this member. */
  lines(): readonly string[]
}

export type Join = (program: Release, groups: Groups, storage: LogStore, reads: boolean) => Part

/** Lines in the order in which they were written. */
export const journal: Join = (program, groups, storage) => {
  const machine = new Journal()
  const options = { consensus: 'fast', retention: { entries: 64 }, storage, machine } as const
  const group = groups.join({ key: program.groupKey('versions'), ...options })
  return {
    group,
    write: async (line) => (await group.execute(line, { timeout: '10s' })).reply > 0,
    lines: () => [...machine.lines],
  }
}

/** Lines as keys of a replicated Map. */
export const map: Join = (program, groups, storage, reads) => {
  const definition = program.defineMap<string, number>('versions', undefined, { consensus: 'fast' })
  const collections = program.createCollections(groups)
  const writer = reads ? undefined : collections.writer(definition, { storage })
  const handle = writer ?? collections.reader(definition, { storage })
  return {
    group: handle.group,
    write: async (line) => (await writer?.compareExchange(line, undefined, 1, { timeout: '10s' }))?.result === true,
    lines: () => [...handle.keys()],
  }
}

/** One run of a program at a place. */
export interface Run extends Part {
  readonly program: Release
  readonly endpoint: Endpoint
  readonly discovery: Discovery
  readonly groups: Groups
  readonly events: GroupEvent[]
  readonly ended: PromiseWithResolvers<void>
}

/** A machine with a disk, on which a program runs, or none. */
export interface Place {
  readonly name: string
  readonly disk: SimDisk
  /** Its programs never vote. */
  readonly reads: boolean
  endpoint: Endpoint
  run: Run | undefined
}

/** Members of one group that run different versions, in one simulated network. */
export class MixedGroup implements AsyncDisposable {
  readonly world: SimWorld
  readonly places: Place[] = []
  /** Time at which the latest replacement was announced, 80 ms before it began. */
  replacedAt = 0
  readonly #storage: Storage
  readonly #join: Join

  constructor(seed: string, storage: Storage, join: Join) {
    this.world = simWorld({ seed, latency: { min: 1, max: 4 } })
    this.#storage = storage
    this.#join = join
  }

  get runs(): Run[] {
    return this.places.flatMap(({ run }) => run ?? [])
  }

  async add(program: Release, reads = false): Promise<Place> {
    const name = `n${this.places.length + 1}`
    const endpoint = await this.world.endpoint('versions', { label: name })
    const place: Place = { name, reads, disk: this.world.disk(name), endpoint, run: undefined }
    this.places.push(place)
    await this.#start(place, program)
    return place
  }

  /** Ends the program, with goodbyes or without, and starts another one in its place, with an empty disk if `isEmptied`. */
  async replace(place: Place, program: Release, how: 'closed' | 'killed', isEmptied = false): Promise<void> {
    this.replacedAt = this.world.now
    await this.world.run(80)
    const { run } = place
    place.run = undefined
    if (how === 'closed') {
      await run?.groups.close()
      await run?.discovery.close()
    }
    this.world.crash(place.endpoint)
    place.disk.killAll()
    run?.ended.resolve()
    if (isEmptied) for (const path of place.disk.paths()) place.disk.put(path, undefined)
    place.endpoint = await this.world.restart(place.endpoint)
    await this.#start(place, program)
  }

  /** Everyone follows one leader and has applied everything; who writes has a vote. Returns the leader. */
  async settled(): Promise<Run> {
    const deadline = this.world.now + 30_000
    for (;;) {
      const { runs } = this
      const leader = runs.find(({ group }) => group.isLeader)
      if (leader !== undefined && this.#isSettled(leader)) return leader
      if (this.world.now > deadline) throw new Error(`not settled: ${this.places.map(describe).join('; ')}`)
      await this.world.run(20)
    }
  }

  #isSettled(leader: Run): boolean {
    const { committed, lineage } = leader.group
    return this.places.every(({ run, reads }) => {
      if (run === undefined) return true
      const { members, position } = run.group
      const own = members.value.find(({ peerId }) => peerId === run.endpoint.id)
      const follows = run.group.leader === leader.endpoint.id && run.group.lineage === lineage
      return follows && own?.standing === (reads ? 'observer' : 'voter') && position.value.index >= committed.value
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.world.close()
  }

  async #start(place: Place, program: Release): Promise<void> {
    const { endpoint, disk, reads } = place
    const bootstrap = this.runs.map((run) => run.endpoint.addresses[0] as string)
    const discovery = await program.createDiscovery(endpoint, { bootstrap, announceInterval: '2s' })
    const groups = program.createGroups(discovery)
    const store =
      this.#storage === 'memory' ? program.memoryLog() : program.fileLog('/log', { disk: disk.mount({ clock: endpoint.clock }) })
    const part = this.#join(program, groups, store, reads)
    const events: GroupEvent[] = []
    void collect(part.group.events(), events)
    place.run = { ...part, program, endpoint, discovery, groups, events, ended: Promise.withResolvers() }
  }
}

async function collect(from: AsyncIterable<GroupEvent>, into: GroupEvent[]): Promise<void> {
  for await (const event of from) into.push(event)
}

function describe({ name, run }: Place): string {
  if (run === undefined) return `${name} does not run`
  const { group, program } = run
  const votes = group.members.value.map(({ peerId, standing }) => `${peerId.slice(-4)} ${standing}`).join(', ')
  return `${name} (${program === released ? 'released' : 'current'}) ${group.isLeader ? 'leads' : `follows ${group.leader?.slice(-4)}`} [${votes}]`
}
