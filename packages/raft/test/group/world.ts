import type { Endpoint, PeerId } from '@mosaik/core'
import { MosaikError } from '@mosaik/core'
import type { SimEndpointOptions, SimWorld } from '@mosaik/core/testing'
import type { Discovery, DiscoveryOptions } from '@mosaik/discovery'
import { groupKey } from '../../src/group-key.ts'
import type { LogStore } from '../../src/storage/types.ts'
import { SimulatedGroup } from '../../src/testing/sim-group/cluster.ts'
import type { SimGroup, SimMember, SimStorage } from '../../src/testing/sim-group/types.ts'
import type { Group, GroupEvent, Groups, JoinOptions, StateMachine } from '../../src/types.ts'

/** A machine that records every command with its position in the log. */
export class Journal implements StateMachine<string, 'all' | 'size', readonly string[] | number, number, readonly string[]> {
  readonly name = 'journal'
  lines: string[] = []

  apply(line: string): number {
    if (line === 'poison') throw new Error('poisoned')
    return this.lines.push(line)
  }
  query(what: 'all' | 'size'): readonly string[] | number {
    return what === 'size' ? this.lines.length : [...this.lines]
  }
  snapshot(): readonly string[] {
    return [...this.lines]
  }
  install(lines: readonly string[]): void {
    this.lines = [...lines]
  }
}

export type JournalGroup = Group<string, 'all' | 'size', readonly string[] | number, number>

/** A member of a group of journals. Its properties refer to its latest run. */
export class Node {
  readonly member: SimMember<Journal>

  constructor(member: SimMember<Journal>) {
    this.member = member
  }

  get id(): PeerId {
    return this.member.id
  }
  get endpoint(): Endpoint {
    return this.member.endpoint
  }
  get discovery(): Discovery {
    return this.member.discovery
  }
  get groups(): Groups {
    return this.member.groups
  }
  get journal(): Journal {
    return this.member.machine
  }
  get group(): JournalGroup {
    return this.member.group
  }
  /** All events of the node's group since it joined. */
  get told(): readonly GroupEvent[] {
    return this.member.events
  }
}

/** Returns `done` if a promise resolves, or the code of its error. */
export async function outcome(what: Promise<unknown>): Promise<string> {
  return what.then(
    () => 'done',
    (error: unknown) => (MosaikError.is(error) ? error.code : `not ours: ${String(error)}`),
  )
}

/** A simulated group of journals, in which each node has its own options. */
export class GroupWorld implements AsyncDisposable {
  /** The nodes that have not been killed, in the order in which they were started. */
  readonly nodes: Node[] = []
  /** Discovery options for nodes that are added later. */
  discovery: DiscoveryOptions = {}
  /** Commands that `superseded` events have reported. */
  readonly superseded: Set<string> = new Set()
  readonly #group: SimGroup<Journal>

  constructor(seed: string | number, options: Pick<JoinOptions, 'quorum'> = {}) {
    this.#group = new SimulatedGroup({
      seed,
      latency: { min: 1, max: 4 },
      machine: () => new Journal(),
      key: groupKey('journal'),
      ...options,
    })
  }

  get sim(): SimWorld {
    return this.#group.world
  }

  async node({ storage, ...options }: Partial<JoinOptions> = {}, endpoint: SimEndpointOptions = {}): Promise<Node> {
    return this.#started(new Node(await this.#group.add({ ...options, storage: storageOf(storage), endpoint, discovery: this.discovery })))
  }

  /** Starts `count` nodes, and waits until all of them know a leader. */
  async cluster(count: number, options: Partial<JoinOptions> = {}): Promise<Node[]> {
    for (let i = 0; i < count; i++) await this.node(options)
    await this.ledBySame(this.nodes)
    return this.nodes
  }

  /** Kills a node without a graceful departure. */
  crash(node: Node): void {
    this.#group.crash(node.member)
    this.#forget(node)
  }

  async restart(node: Node, { storage, ...options }: Partial<JoinOptions> = {}): Promise<Node> {
    this.#forget(node)
    await this.#group.restart(node.member, { ...options, storage: storageOf(storage) })
    return this.#started(node)
  }

  run<T>(what: Promise<T>): Promise<T> {
    return this.#group.run(what)
  }

  /** Waits until all of `nodes` follow one of them, and returns that leader. */
  async ledBySame(nodes: readonly Node[]): Promise<Node> {
    return this.#nodeOf(await this.#group.leader(nodes.map(({ member }) => member)))
  }

  /** Advances time until `holds` returns true. */
  until(holds: () => boolean, what: string, ms = 60_000): Promise<void> {
    return this.#group.until(holds, what, ms)
  }

  /** Starts `count` nodes, and waits until all eligible ones are voters. */
  async voters(count: number, options: Partial<JoinOptions> = {}): Promise<Node[]> {
    const nodes = await this.cluster(count, options)
    await this.settled(nodes)
    return [...nodes]
  }

  /**
   * Waits until `nodes` follow one leader, the voters are complete, and all committed entries are applied. Returns the
   * leader.
   */
  async settled(nodes: readonly Node[], voters?: number): Promise<Node> {
    const members = nodes.map(({ member }) => member)
    return this.#nodeOf(await this.#group.settled(members, voters === undefined ? {} : { voters }))
  }

  /** Waits until `nodes` have settled with identical states, and returns that state. */
  async sameState(nodes: readonly Node[], voters?: number): Promise<readonly string[]> {
    const members = nodes.map(({ member }) => member)
    return (await this.#group.converged(members, voters === undefined ? {} : { voters })).machine.lines
  }

  pass(ms: number): Promise<void> {
    return this.#group.pass(ms)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#group[Symbol.asyncDispose]()
  }

  #nodeOf(member: SimMember<Journal>): Node {
    return this.nodes.find((node) => node.member === member) as Node
  }

  #forget(node: Node): void {
    if (this.nodes.includes(node)) this.nodes.splice(this.nodes.indexOf(node), 1)
  }

  #started(node: Node): Node {
    this.nodes.push(node)
    void this.#collect(node.group)
    return node
  }

  async #collect(group: JournalGroup): Promise<void> {
    for await (const event of group.events()) {
      if (event.type === 'superseded') for (const { command } of event.entries) this.superseded.add(command as string)
    }
  }
}

function storageOf(store: LogStore | undefined): SimStorage {
  return store === undefined ? 'memory' : () => store
}
