import type { PeerEntry } from '@mosaik/discovery'
import { RENEW_EVERY_MS } from '../actors/catalog-faults.ts'
import { accepts, belong } from '../actors/rules.ts'
import { connectedConsumers, connectedProducers } from '../world/channels.ts'
import type { NetworkSim } from '../world/network-sim.ts'
import type { ConsumerRun, NodeProcess, ProducerRun } from '../world/records.ts'

/**
 * A liveness goal: a condition that must become true within a time limit after all faults have healed, and then stay
 * true.
 */
export interface NetworkGoal {
  readonly name: string
  readonly rule: string
  /** Describes why the goal does not hold yet, or returns undefined if it does. */
  missing(sim: NetworkSim): string | undefined
}

export const catalogsConverge: NetworkGoal = {
  name: 'catalogs-converge',
  rule: 'every catalog is the set of living nodes of its network with their newest entries; crashed nodes are purged (Discovery.catalog)',
  missing: (sim) => {
    for (const proc of sim.open) {
      const catalog = proc.network.discovery.catalog.value
      const { me } = proc.network.discovery
      if (me.updatedAt > proc.clock.now() + sim.plan.discovery.maxTimeDrift)
        return `${proc.name} still has an entry that is dated in the future, from before its clock was set back`
      const others = sim.openIn(proc.machine.plan.network).filter((other) => other !== proc)
      for (const other of others) {
        const problem = differs(catalog.get(other.peerId), other)
        if (problem !== undefined) return `in the catalog of ${proc.name}, the entry of ${other.name} ${problem}`
      }
      if (catalog.size === others.length) continue
      const strangers = [...catalog].filter(({ peerId }) => !others.some((other) => other.peerId === peerId))
      return `the catalog of ${proc.name} still lists nodes that are not running in its network: ${strangers.map(({ peerId }) => sim.nameOf(peerId)).join(', ')}`
    }
    return undefined
  },
}

/**
 * Describes how a catalog's entry for a node differs from that node's own entry. An older date is acceptable, but
 * outdated content or an entry from before a restart is not.
 */
function differs(shown: PeerEntry | undefined, { network, clock }: NodeProcess): string | undefined {
  const { me } = network.discovery
  if (shown === undefined) return 'is missing'
  if (shown.unreachableSince !== undefined) return `is marked as unreachable since ${shown.unreachableSince}`
  if (shown.startedAt !== me.startedAt) return `is from before a restart (startedAt is ${shown.startedAt}, but should be ${me.startedAt})`
  const sets = [shown.tags, shown.streams, new Set(shown.tickets.map(({ id }) => id)), new Set(shown.addresses)] as readonly Set<string>[]
  const own = [me.tags, me.streams, new Set(me.tickets.map(({ id }) => id)), new Set(me.addresses)] as readonly Set<string>[]
  const isOld = sets.some((set, i) => set.symmetricDifference(own[i] as Set<string>).size > 0)
  // Another node's catalog may hold an outdated copy (`shown`) of this node's entry (`me`). Tolerate that while the
  // latest change may still be in flight. Two conditions must hold:
  // - The node changed its entry in the last three seconds.
  // - The copy is at most three seconds plus `RENEW_EVERY_MS` old.
  //
  // The first condition alone would be too lenient. Some nodes change their entry every `RENEW_EVERY_MS`, by renewing a
  // ticket. For them, it would tolerate a copy of any age most of the time.
  const lately = clock.now() - 3_000
  const isUnderWay = me.updatedAt >= lately && shown.updatedAt >= lately - RENEW_EVERY_MS
  return isOld && !isUnderWay ? `has outdated content (version ${shown.updatedAt}, but the current version is ${me.updatedAt})` : undefined
}

/**
 * Returns a goal that is met once every open node has renewed its catalog entry since this call.
 *
 * The simulation waits for this goal after it has set a clock forward. The jump makes existing entries look older, so
 * they may expire before their nodes renew them. A ticket that was renewed before the jump may have expired too.
 */
export function entriesRenewed(sim: NetworkSim): NetworkGoal {
  const since = sim.open.map((proc) => ({ proc, at: proc.clock.now() + (proc.machine.plan.pass === 'renewed' ? RENEW_EVERY_MS : 0) }))
  return {
    name: catalogsConverge.name,
    rule: catalogsConverge.rule,
    missing: () => {
      // A ticket from a clock that was ahead lapses late, which ends subscriptions without any fault.
      const now = Math.min(sim.world.clock.now(), ...sim.open.map(({ clock }) => clock.now()))
      const lapsing = sim.open.find(
        ({ machine, network }) =>
          machine.plan.pass === 'lapses' && accepts({ requireTag: undefined, needsPass: true }, network.discovery.me, now),
      )
      if (lapsing !== undefined) return `the ticket of ${lapsing.name} has not lapsed`
      const late = since.find(({ proc, at }) => proc.isOpen && proc.network.discovery.me.updatedAt < at)
      return late && `${late.proc.name} has not renewed its entry`
    },
  }
}

export const pairsConnect: NetworkGoal = {
  name: 'pairs-connect-once',
  rule: 'every consumer is connected exactly once to every producer that it accepts and that accepts it, and to no other; both ends know (Consumer.producers, Producer.consumers)',
  missing: (sim) => {
    const idle = sim.open.find(
      ({ machine, producers, consumers }) =>
        producers.size < machine.plan.producers.length || consumers.size < machine.plan.consumers.length,
    )
    if (idle !== undefined) return `${idle.name} has not opened all its producers and consumers`
    const runs = sim.open.flatMap((proc) => [...proc.consumers])
    for (const producer of sim.open.flatMap((proc) => [...proc.producers])) {
      const mine = runs.filter((consumer) => shouldConnect(sim, producer, consumer))
      const problem = isFull(producer, mine) ? crowded(sim, producer) : complete(sim, producer, mine)
      if (problem !== undefined)
        return `producer ${producer.id} on ${producer.proc.name} (${sim.plan.streams[producer.plan.stream]}): ${problem}`
    }
    return undefined
  },
}

function shouldConnect(sim: NetworkSim, producer: ProducerRun, consumer: ConsumerRun): boolean {
  const [from, to] = [producer.proc, consumer.proc]
  if (producer.plan.stream !== consumer.plan.stream || from.machine.plan.network !== to.machine.plan.network) return false
  if (from === to && !consumer.plan.includeLocal) return false
  return belong(producer.plan, from.network.discovery.me, consumer.plan, to.network.discovery.me, sim.world.clock.now())
}

/** Returns the number of subscriptions. Consumers on one node with the same `where` share one. */
function subscriptions(consumers: readonly ConsumerRun[]): number {
  return new Set(consumers.map(({ proc, plan }) => `${proc.peerId} ${plan.where}`)).size
}

function isFull({ plan }: ProducerRun, consumers: readonly ConsumerRun[]): boolean {
  return plan.maxConsumers !== undefined && subscriptions(consumers) > plan.maxConsumers
}

/** Checks that a producer with more eligible consumers than `maxConsumers` serves exactly `maxConsumers` of them. */
function crowded(sim: NetworkSim, producer: ProducerRun): string | undefined {
  const served = connectedConsumers(sim, producer).length
  return served === producer.plan.maxConsumers
    ? undefined
    : `it serves ${served} consumers, but should serve exactly maxConsumers (${producer.plan.maxConsumers})`
}

function complete(sim: NetworkSim, producer: ProducerRun, mine: readonly ConsumerRun[]): string | undefined {
  const served = connectedConsumers(sim, producer)
  if (served.length !== subscriptions(mine)) return `it serves ${served.length} subscriptions, but should serve ${subscriptions(mine)}`
  for (const consumer of sim.open.flatMap((proc) => [...proc.consumers])) {
    if (consumer.plan.stream !== producer.plan.stream) continue
    const connected = connectedProducers(sim, consumer).filter(({ info }) => info.peerId === producer.proc.peerId).length
    const expected = mine.includes(consumer) ? 1 : 0
    if (connected !== expected)
      return `consumer ${consumer.id} on ${consumer.proc.name} is connected ${connected} times instead of ${expected}`
  }
  return undefined
}

/**
 * Returns the liveness goal that every connected consumer has received a new item. For each producer, `since` gives the
 * first sequence number that counts as new.
 */
export function itemsFlow(since: ReadonlyMap<ProducerRun, number>): NetworkGoal {
  return {
    name: 'items-flow',
    rule: 'what an online producer sends reaches every connected consumer that asks for it (Producer.send)',
    missing: (sim) => {
      for (const consumer of sim.open.flatMap((proc) => [...proc.consumers])) {
        for (const channel of connectedProducers(sim, consumer)) {
          const producer = sim.open
            .flatMap((proc) => [...proc.producers])
            .find((run) => run.proc.peerId === channel.info.peerId && run.plan.stream === consumer.plan.stream)
          if (producer === undefined || !producer.producer.isOnline) continue
          if ((channel.last ?? -1) >= (since.get(producer) ?? 0)) continue
          return `consumer ${consumer.id} on ${consumer.proc.name} has received nothing new from producer ${producer.id} on ${producer.proc.name}`
        }
      }
      return undefined
    },
  }
}

/**
 * A liveness goal: every subscription (channel) to a peer that has closed eventually ends. That can take time, because
 * the close message waits behind the items sent before it.
 */
export const partingsEnd: NetworkGoal = {
  name: 'partings-end',
  rule: 'a channel ends with its producer, after what was sent before (Producer.close)',
  missing: (sim) => {
    for (const consumer of sim.open.flatMap((proc) => [...proc.consumers])) {
      const { network } = consumer.proc.machine.plan
      const there = new Set(sim.openIn(network).map(({ peerId }) => peerId))
      const left = [...consumer.channels.values()].find(
        ({ ended, info, from }) => ended === undefined && (!there.has(info.peerId) || from?.closedAt !== undefined),
      )
      if (left !== undefined)
        return `consumer ${consumer.id} on ${consumer.proc.name} is still connected to ${sim.nameOf(left.info.peerId)}, which has closed its producer`
    }
    // Check that no producer still keeps a channel for a disconnected consumer. Such a channel is in the state
    // `connecting`.
    //
    // This may take time. With `lagging: 'wait'`, a producer keeps the channel for a while so that the consumer can
    // resume, even if that consumer has closed in the meantime.
    for (const { id, proc, channels } of sim.open.flatMap(({ producers }) => [...producers])) {
      const away = [...channels.values()].find(({ info }) => info.state === 'connecting')
      if (away !== undefined)
        return `producer ${id} on ${proc.name} still keeps the channel of the disconnected consumer on ${sim.nameOf(away.info.peerId)}`
    }
    return undefined
  },
}

export function isOnlineAsItShould(sim: NetworkSim): string | undefined {
  for (const proc of sim.open) {
    for (const run of proc.producers) {
      const expected = connectedConsumers(sim, run).length >= run.plan.minimumOf
      if (run.producer.isOnline !== expected)
        return `producer ${run.id} on ${proc.name} is ${expected ? 'offline, but should be online' : 'online, but should be offline'}`
    }
  }
  return undefined
}
