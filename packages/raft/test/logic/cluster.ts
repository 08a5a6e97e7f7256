import { type PeerId, type Prng, seededPrng, uniqueId } from '@mosaik/core'
import type { Voter } from '../../src/logic/configuration.ts'
import { type Core, createCore } from '../../src/logic/core.ts'
import type { Effect, HardState, PersistEffect, RestoredState, SendEffect } from '../../src/logic/effects.ts'
import { type CommandsData, entriesOf, type Entry, lastIndexOf } from '../../src/logic/entry.ts'
import type { Event } from '../../src/logic/events.ts'
import { needsRecovery } from '../../src/logic/lineage/recovery-timing.ts'
import { unmergedCommandsOf, containmentTestOf } from '../../src/logic/lineage/unmerged.ts'
import type { CoreOptions, Timing } from '../../src/logic/options.ts'
import type { SnapshotMeta } from '../../src/logic/snapshot/snapshot-meta.ts'
import type { LineageId, MemberId } from '../../src/logic/types.ts'
import { validate } from './validate.ts'
import {
  type Applied,
  apply,
  commandOf,
  type Disk,
  key,
  mayBond,
  type NodeOptions,
  optionsOf,
  originOf,
  type Packet,
} from './cluster-parts.ts'

export { commandOf, textOf } from './cluster-parts.ts'
export type { NodeOptions, Packet } from './cluster-parts.ts'

export const LINEAGE = uniqueId('the lineage') satisfies LineageId

export const TIMING: Timing = {
  heartbeatInterval: 100,
  electionTimeout: 1_000,
  electionJitter: 500,
  bootstrapDelay: 1_000,
  memberGrace: 5_000,
  newcomerDelay: 0,
  recoveryTimeout: Infinity,
  queryTimeout: 100,
}

type Successor = Extract<Effect, { type: 'need-successor' }>

const BLANK: HardState = { lineage: undefined, term: 0, vote: undefined, commit: 0 }

/** A core with a disk and a machine that remembers everything, driven by hand. */
export class Node {
  readonly name: string
  readonly options: CoreOptions
  core: Core
  disk: Disk
  /** The commands that the state machine has applied. A snapshot is a prefix of this list. */
  applied: Applied[] = []
  isUp = true
  isLazy = false
  isStepping = false
  readonly inbox: Event[] = []
  readonly writes: PersistEffect[] = []
  readonly held: SendEffect[] = []
  storedWrite = 0
  readonly events: Effect[] = []
  readonly snapshots = new Map<number, { readonly meta: SnapshotMeta; readonly applied: Applied[] }>()

  /** A snapshot that is being fetched, on a lazy node. */
  fetching: SnapshotMeta | undefined
  /** The lineage to which the node is moving. */
  successor: Successor | undefined
  /** Commands of ended lineages that the node has not yet seen applied in its current one, by origin. */
  readonly handing = new Map<string, CommandsData>()

  constructor(name: string, incarnation: string, options: NodeOptions, disk: Disk | undefined, prng: Prng) {
    this.name = name
    this.options = optionsOf({ peerId: name as PeerId, incarnation }, options, TIMING)
    this.disk = disk ?? { hardState: BLANK, snapshot: undefined, first: 1, entries: [] }
    const restored: RestoredState | undefined =
      disk === undefined ? undefined : { hardState: disk.hardState, snapshot: disk.snapshot, entries: [...disk.entries] }
    this.core = createCore(this.options, prng, restored)
  }

  get member(): MemberId {
    return this.options.me
  }

  /** Completes the node's pending write. */
  store(): void {
    const write = this.writes.shift()
    if (write === undefined) return
    const { disk } = this
    if (write.truncateFrom !== undefined) disk.entries.length = Math.max(0, write.truncateFrom - disk.first)
    for (const entry of write.entries.flatMap(entriesOf)) if (entry.index >= disk.first) disk.entries[entry.index - disk.first] = entry
    if (write.hardState !== undefined) disk.hardState = write.hardState
    this.storedWrite = write.write
  }
}

/** A set of cores, whose packets are delivered only when the test says so. */
export class Cluster {
  readonly nodes = new Map<string, Node>()
  readonly packets: Packet[] = []
  readonly bonds = new Set<string>()
  /** Pairs between which packets vanish. */
  readonly blocked = new Set<string>()
  readonly seed: string
  /** Whether ticks report the activity of bonds that are not blocked, which allows quiescence. */
  tellsHeard = false
  /** Whether bonds end with a broken connection, as when the peer's process dies. */
  areBroken = false
  watch: (node: Node, effect: Effect) => void = () => undefined
  prngFor: (name: string, incarnation: string) => Prng = (name, incarnation) => seededPrng(`${this.seed}/${name}/${incarnation}`)

  constructor(seed: string) {
    this.seed = seed
  }

  node(name: string): Node {
    const node = this.nodes.get(name)
    if (node === undefined) throw new Error(`there is no node ${name}`)
    return node
  }

  get live(): Node[] {
    return [...this.nodes.values()].filter((node) => node.isUp)
  }

  /** Adds nodes that already share a lineage and are all bonded. */
  found(names: readonly string[], options: NodeOptions = {}): void {
    const voters: Voter[] = names.map((name) => ({ peerId: name as PeerId, incarnation: '1', durable: true }))
    const founder = { peerId: names[0] as PeerId, incarnation: '1' }
    const entry: Entry = { index: 1, term: 1, data: { kind: 'founding', lineage: LINEAGE, founder, configuration: { voters } } }
    for (const name of names) {
      const hardState = { lineage: { id: LINEAGE }, term: 1, vote: undefined, commit: 1 }
      this.add(name, options, { hardState, snapshot: undefined, first: 1, entries: [entry] })
    }
  }

  /** Adds a node, and bonds it with all existing ones. */
  add(name: string, options: NodeOptions = {}, disk?: Disk, incarnation = '1'): Node {
    const node = new Node(name, incarnation, options, disk, this.prngFor(name, incarnation))
    this.nodes.set(name, node)
    this.step(node, { type: 'tick', elapsed: 0 })
    for (const other of this.live) if (other !== node && mayBond(node, other)) this.bond(node.name, other.name)
    return node
  }

  bond(a: string, b: string): void {
    if (this.bonds.has(key(a, b))) return
    this.bonds.add(key(a, b))
    this.step(this.node(a), { type: 'bond-up', member: this.node(b).member })
    this.step(this.node(b), { type: 'bond-up', member: this.node(a).member })
  }

  /** Ends a bond. Packets in flight are lost, and both nodes notice. */
  unbond(a: string, b: string): void {
    if (!this.bonds.delete(key(a, b))) return
    this.discard((packet) => key(packet.from, packet.to) === key(a, b))
    for (const [one, other] of [
      [a, b],
      [b, a],
    ] as const) {
      const node = this.node(one)
      node.held.splice(0, node.held.length, ...node.held.filter((send) => send.to !== other))
      if (node.isUp) this.step(node, { type: 'bond-down', peerId: other as PeerId, broken: this.areBroken })
    }
  }

  discard(which: (packet: Packet) => boolean): Packet[] {
    const dropped: Packet[] = []
    for (let i = this.packets.length - 1; i >= 0; i--) {
      if (which(this.packets[i] as Packet)) dropped.unshift(...this.packets.splice(i, 1))
    }
    return dropped
  }

  /** The process dies: writes that were not durable are lost. */
  crash(name: string): void {
    const node = this.node(name)
    node.isUp = false
    node.writes.length = 0
    node.held.length = 0
    this.discard((packet) => packet.to === name || packet.from === name)
    for (const other of this.nodes.keys()) if (other !== name) this.unbond(name, other)
  }

  /** Restarts a node with its disk, or as a new incarnation without any state. */
  restart(name: string, options: NodeOptions, keepDisk: boolean): Node {
    const old = this.node(name)
    if (old.isUp) this.crash(name)
    if (keepDisk) {
      const node = new Node(name, old.member.incarnation, options, old.disk, this.prngFor(name, old.member.incarnation))
      const snapshot = old.disk.snapshot
      node.applied = snapshot === undefined ? [] : old.applied.filter((each) => each.index <= snapshot.index)
      for (const [index, each] of old.snapshots) node.snapshots.set(index, each)
      this.nodes.set(name, node)
      this.step(node, { type: 'tick', elapsed: 0 })
      for (const other of this.live) if (other !== node && mayBond(node, other)) this.bond(name, other.name)
      return node
    }
    return this.add(name, options, undefined, String(Number(old.member.incarnation) + 1))
  }

  /** Passes one event to a node, and executes all of its local effects. */
  step(node: Node, event: Event): void {
    node.inbox.push(event)
    if (node.isStepping) return
    node.isStepping = true
    for (let next = node.inbox.shift(); next !== undefined; next = node.inbox.shift()) {
      if (!node.isUp) continue
      const effects = node.core.step(next)
      validate(node.core.state)
      for (const effect of effects) {
        this.watch(node, effect)
        this.run(node, effect)
      }
      if (!node.isLazy) this.storeAll(node)
      this.release(node)
    }
    node.isStepping = false
    if (!node.isLazy && node.successor !== undefined && node.isUp) this.succeed(node, node.successor)
  }

  storeAll(node: Node): void {
    while (node.writes.length > 0) node.store()
    const { fetching } = node
    node.fetching = undefined
    if (fetching !== undefined) this.install(node, fetching)
    if (node.isLazy && node.successor !== undefined) return this.succeed(node, node.successor)
    const { storedWrite } = node
    if (node.core.state.writes.length > 0 && (node.core.state.writes[0]?.write ?? Infinity) <= storedWrite) {
      this.step(node, { type: 'stored', write: storedWrite })
    }
    this.release(node)
  }

  release(node: Node): void {
    while (node.held.length > 0 && (node.held[0] as SendEffect).after <= node.storedWrite) {
      const { to, message } = node.held.shift() as SendEffect
      this.transmit({ from: node.name, to, message })
    }
  }

  transmit(packet: Packet): void {
    if (!this.bonds.has(key(packet.from, packet.to))) return
    // A real bond loses messages only when it ends, so dropping them is a harder test. `hello` is exempt, because it is
    // not repeated.
    if (this.blocked.has(`${packet.from}>${packet.to}`) && packet.message.type !== 'hello') return
    this.packets.push(packet)
  }

  deliver(packet: Packet): void {
    const node = this.nodes.get(packet.to)
    if (node?.isUp === true) this.step(node, { type: 'message', from: packet.from as PeerId, message: packet.message })
  }

  /** Delivers packets until none is in flight. */
  stabilize(limit = 100_000): void {
    for (let i = 0; i < limit; i++) {
      const packet = this.packets.shift()
      if (packet === undefined) return
      this.deliver(packet)
    }
    throw new Error('the cluster does not come to rest')
  }

  tick(ms: number, step = 50): void {
    for (let passed = 0; passed < ms; passed += step) {
      for (const node of this.live) this.pass(node, step)
      for (const node of this.live) this.handOver(node)
      this.stabilize()
    }
  }

  /** Advances time for one node. */
  pass(node: Node, elapsed: number): void {
    if (!this.tellsHeard) return this.step(node, { type: 'tick', elapsed })
    const heard = new Map<PeerId, number>()
    for (const { name, isUp } of this.nodes.values()) {
      if (isUp && this.bonds.has(key(node.name, name)) && !this.blocked.has(`${name}>${node.name}`)) heard.set(name as PeerId, 0)
    }
    this.step(node, { type: 'tick', elapsed, heard })
  }

  propose(name: string, ...commands: string[]): void {
    const proposals = commands.map((command, i) => ({ id: i, data: commandOf(command), ...(i === 0 && { again: true as const }) }))
    this.step(this.node(name), { type: 'propose', proposals })
  }

  leader(): Node | undefined {
    let best: Node | undefined
    for (const node of this.live) {
      const { role, term } = node.core.state
      if (role === 'leader' && node.core.state.halted === undefined && term >= (best?.core.state.term ?? 0)) best = node
    }
    return best
  }

  run(node: Node, effect: Effect): void {
    switch (effect.type) {
      case 'persist':
        node.writes.push(effect)
        return
      case 'send':
        // Messages that wait for a write do not hold up those that do not.
        if (effect.after <= node.storedWrite) this.transmit({ from: node.name, to: effect.to, message: effect.message })
        else node.held.push(effect)
        return
      case 'apply':
        for (const entry of effect.entries.flatMap(entriesOf)) apply(node, entry)
        return this.step(node, { type: 'applied', index: lastIndexOf(effect.entries.at(-1)!) })
      case 'take-snapshot': {
        const { index } = effect.snapshot
        node.snapshots.set(index, { meta: effect.snapshot, applied: [...node.applied] })
        return this.step(node, { type: 'snapshot-taken', index, root: `root of ${node.applied.length}` })
      }
      case 'snapshot-settled':
        node.disk.snapshot = effect.snapshot
        return
      case 'prune': {
        const { disk } = node
        disk.entries.splice(0, effect.upTo + 1 - disk.first)
        disk.first = effect.upTo + 1
        return
      }
      case 'need-snapshot':
        if (node.isLazy) node.fetching = effect.snapshot
        else this.install(node, effect.snapshot)
        return
      case 'need-successor':
        node.successor = effect
        return
      default:
        node.events.push(effect)
    }
  }

  /**
   * Does what the driver does when a lineage has ended: restarts the member from another lineage's snapshot, and
   * resubmits its commands.
   */
  succeed(node: Node, { by, snapshot }: Successor): void {
    node.successor = undefined
    const found = this.#snapshotOf(snapshot)
    if (found === undefined) return this.step(node, { type: 'successor-failed' })
    const { state } = node.core
    if (state.ended === undefined && !needsRecovery(state)) return this.step(node, { type: 'successor-failed' })
    const lineage = by.line.at(-1)
    const entries = state.log.slice(state.log.first, state.ended?.last ?? state.log.lastIndex)
    const { proposals } = unmergedCommandsOf(state.log.binding.line, by, entries)
    const hardState = { lineage, term: snapshot.term, vote: undefined, commit: snapshot.index }
    const disk: Disk = { hardState, snapshot, first: snapshot.index + 1, entries: [] }
    this.crash(node.name)
    const incarnation = String(Number(node.member.incarnation) + 1)
    const next = new Node(node.name, incarnation, node.options, disk, this.prngFor(node.name, `${state.lineage?.id}`))
    next.isLazy = node.isLazy
    next.applied = [...found.applied]
    next.snapshots.set(snapshot.index, found)
    const isNative = containmentTestOf(by)
    for (const [origin, each] of node.handing) if (!isNative(each)) next.handing.set(origin, each)
    for (const each of proposals) next.handing.set(originOf(each), each)
    for (const { origin } of next.applied) next.handing.delete(origin)
    this.nodes.set(node.name, next)
    this.moved(next)
    this.step(next, { type: 'tick', elapsed: 0 })
    for (const other of this.live)
      if (other !== next && mayBond(next, other) && this.isConnected(node.name, other.name)) this.bond(next.name, other.name)
  }

  /** Decides which pairs are bonded again after a member has moved. Default: all. */
  isConnected: (a: string, b: string) => boolean = () => true
  /** Called when a node has moved to another lineage. */
  moved: (node: Node) => void = () => undefined

  /** Resubmits the commands that the node has not yet seen applied. */
  handOver(node: Node): void {
    const { leader, log, applying, term } = node.core.state
    if (node.handing.size === 0 || leader === undefined || log.termAt(applying) !== term) return
    const begun = new Set<string>()
    const proposals = [...node.handing.values()].map((data, id) => {
      const isFirst = !begun.has(data.session)
      begun.add(data.session)
      return { id, data, ...(isFirst && { again: true as const }) }
    })
    this.step(node, { type: 'propose', proposals })
  }

  #snapshotOf(snapshot: SnapshotMeta): { readonly meta: SnapshotMeta; readonly applied: Applied[] } | undefined {
    const source = [...this.nodes.values()].find((each) => each.isUp && each.snapshots.get(snapshot.index)?.meta.hash === snapshot.hash)
    return source?.snapshots.get(snapshot.index)
  }

  install(node: Node, snapshot: SnapshotMeta): void {
    const source = [...this.nodes.values()].find((each) => each.snapshots.get(snapshot.index)?.meta.hash === snapshot.hash)
    const found = source?.snapshots.get(snapshot.index)
    if (found === undefined) return this.step(node, { type: 'snapshot-failed' })
    node.applied = [...found.applied]
    node.snapshots.set(snapshot.index, found)
    const keepsTail = node.disk.entries[snapshot.index - node.disk.first]?.term === snapshot.term
    const tail = keepsTail ? node.disk.entries.slice(snapshot.index + 1 - node.disk.first) : []
    node.disk.snapshot = snapshot
    node.disk.first = snapshot.index + 1
    node.disk.entries = tail
    this.step(node, { type: 'snapshot-installed', snapshot })
  }
}
