import type { Endpoint, PeerId } from '@mosaik/core'
import { check } from '@mosaik/core/internal'
import type { SimDisk } from '@mosaik/core/testing'
import { createDiscovery } from '@mosaik/discovery'
import type { Discovery } from '@mosaik/discovery'
import { isOnDisk } from '../../disk-machine.ts'
import { groupKey } from '../../group-key.ts'
import { createGroups } from '../../groups.ts'
import { fileLog } from '../../storage/file-log.ts'
import { memoryLog } from '../../storage/memory-log.ts'
import type { LogStore } from '../../storage/types.ts'
import type { GroupEvent, Groups, JoinOptions, StateMachine } from '../../types.ts'
import type { SimHandle, AnySimMachine, SimMember, SimMemberOptions, SimPlace, SimStorage } from './types.ts'

const KEY = groupKey('simulated group')

/** The objects that belong to one run of a simulated member's process. A restart replaces them. */
interface Run<M> {
  readonly endpoint: Endpoint
  readonly discovery: Discovery
  readonly groups: Groups
  readonly group: SimHandle<M>
  readonly machine: M
  readonly events: readonly GroupEvent[]
  /** Whether the store survives a restart. */
  readonly isDurable: boolean
  readonly joining: JoinOptions
}

/**
 * A member of a simulated group. It keeps its identity and disk across restarts. Its other properties refer to the
 * process that was started last.
 */
export class ClusterMember<M extends AnySimMachine> implements SimMember<M> {
  readonly name: string
  readonly id: PeerId
  readonly disk: SimDisk
  state: 'running' | 'paused' | 'gone' = 'running'
  /** The options with which the member joins, also after a restart. */
  options: SimMemberOptions<M>
  #run: Run<M>

  constructor(name: string, disk: SimDisk, options: SimMemberOptions<M>, run: Run<M>) {
    this.name = name
    this.id = run.endpoint.id
    this.disk = disk
    this.options = options
    this.#run = run
  }

  get group(): SimHandle<M> {
    return this.#run.group
  }
  get machine(): M {
    return this.#run.machine
  }
  get events(): readonly GroupEvent[] {
    return this.#run.events
  }
  get isDurable(): boolean {
    return this.#run.isDurable
  }
  get joining(): JoinOptions {
    return this.#run.joining
  }
  get endpoint(): Endpoint {
    return this.#run.endpoint
  }
  get discovery(): Discovery {
    return this.#run.discovery
  }
  get groups(): Groups {
    return this.#run.groups
  }

  /** The error with which the group has failed on this member, if any. */
  get failure(): Error | undefined {
    // A member that has reopened its store reports a leader again.
    const last = this.events.findLast(({ type }) => type === 'failed' || type === 'leader')
    return last?.type === 'failed' ? last.error : undefined
  }

  restart(run: Run<M>): void {
    this.#run = run
    this.state = 'running'
  }

  /** Leaves gracefully, closing the layers from the top down. */
  async leave(): Promise<void> {
    const { groups, discovery, endpoint } = this.#run
    await groups.close()
    await discovery.close()
    await endpoint.close()
    this.state = 'gone'
  }
}

/** Starts discovery and groups on a member's endpoint, and joins the group. `replicas` is the default for a machine on disk. */
export async function startRun<M extends AnySimMachine>(
  place: SimPlace,
  { machine: make, storage, discovery: discoveryOptions, endpoint: _, ...options }: SimMemberOptions<M>,
  bootstrap: readonly string[],
  replicas: number,
): Promise<Run<M>> {
  const { endpoint } = place
  const discovery = await createDiscovery(endpoint, { bootstrap, announceInterval: '2s', ...discoveryOptions })
  const groups = createGroups(discovery)
  const machine = make?.() as M
  const store = storeAt(place, storage ?? (isOnDisk(machine) ? 'durable' : 'memory'))
  const joining: JoinOptions = { key: KEY, consensus: 'fast', ...(isOnDisk(machine) && { replicas }), ...options, storage: store }
  const group = groups.join({ ...joining, machine: machine as StateMachine<unknown, unknown, unknown, unknown> })
  const events: GroupEvent[] = []
  void collect(group.events(), events)
  return { endpoint, discovery, groups, group: group as SimHandle<M>, machine, events, joining, isDurable: store.durable }
}

function storeAt(place: SimPlace, storage: SimStorage): LogStore {
  if (typeof storage === 'function') return storage(place)
  if (check.oneOf('storage', storage, ['memory', 'durable'] as const) === 'memory') return memoryLog()
  return fileLog('/log', { disk: place.disk.mount({ clock: place.endpoint.clock }) })
}

async function collect(from: AsyncIterable<GroupEvent>, into: GroupEvent[]): Promise<void> {
  for await (const event of from) into.push(event)
}
