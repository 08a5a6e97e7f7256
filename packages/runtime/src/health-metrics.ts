import { type DiskSpace, type Gauge, type GroupId, type MetricsScope, shortId } from '@mosaik/core'
import { metricsScope } from '@mosaik/core/internal'
import type { GroupsLayer, OpenLayers } from './layers.ts'

/**
 * Sets the gauges for readiness, the states of groups, clients and disk space whenever the registry is read, until `signal` aborts. A
 * group cannot report its own failure, because its series end with it.
 */
export function reportHealth(layers: OpenLayers, isReady: () => boolean, signal: AbortSignal): void {
  const { discovery, groups } = layers
  const { metrics, networkId } = discovery.endpoint
  const network = shortId(networkId)
  const measure = spaceMeter(groups)
  const findStores = storeFinder(groups)
  const stopListening = groups?.onTransition?.(() => {
    // Gives the first reader a value.
    stopListening?.()
    measure()
  })
  let scope = metricsScope(metrics)
  let raised: Gauge[] = []
  const reset = (): void => {
    // A series outlives the scope if another node shares it, or if the registry has no scopes.
    for (const gauge of raised) gauge.add(-1)
    scope.close()
  }
  const sample = (): void => {
    reset()
    scope = metricsScope(metrics)
    const ready = scope.gauge('mosaik.network.ready', { network })
    const failed = (groups?.failures?.() ?? []).map(({ id, name }) =>
      scope.gauge('mosaik.groups.failed', { network, group: shortId(id), name: name ?? shortId(id) }),
    )
    raised = [...(isReady() ? [ready] : []), ...failed, ...stateGauges(groups, scope, network), ...clientGauges(layers, scope, network)]
    for (const gauge of raised) gauge.add(1)
    findStores()
    for (const [id, { space }] of measure()) {
      if (space === undefined) continue
      scope.gauge('mosaik.groups.disk.free.bytes', { network, group: shortId(id) }).set(space.free)
      scope.gauge('mosaik.groups.disk.size.bytes', { network, group: shortId(id) }).set(space.size)
    }
    // The registry is running its tasks, and would discard a new one with them.
    void Promise.resolve().then(() => {
      if (!signal.aborted) cancel = metrics.beforeText?.(sample)
    })
  }
  let cancel = metrics.beforeText?.(sample)
  signal.addEventListener('abort', () => {
    cancel?.()
    reset()
  })
}

/** Returns the gauges that count the items of the node's list of groups, once for each item. */
function stateGauges(groups: GroupsLayer | undefined, scope: MetricsScope, network: string): Gauge[] {
  return (groups?.list?.() ?? []).map(({ id, name, role, state }) => {
    const group = id === undefined ? '' : shortId(id)
    return scope.gauge('mosaik.groups.state', { network, group, name: name ?? group, role, state })
  })
}

/** Returns a function that starts to look for unopened stores. The next reader gets the result, so that none waits for a disk. */
function storeFinder(groups: GroupsLayer | undefined): () => void {
  let isFinding = false
  return () => {
    if (isFinding) return
    isFinding = true
    // A directory that cannot be read fails the groups that need it, and those report that.
    void Promise.allSettled([groups?.findStores?.()]).then(() => (isFinding = false))
  }
}

/** Sets the gauges of the clients' lag, and returns the gauges that count clients, once for each client. */
function clientGauges({ groups, collections }: OpenLayers, scope: MetricsScope, network: string): Gauge[] {
  const served = (groups?.describe() ?? []).flatMap(({ id, clients = [] }) => {
    if (clients.length === 0) return []
    const labels = { network, group: shortId(id) }
    scope.gauge('mosaik.groups.clients.lag', labels).set(Math.max(...clients.map(({ lag }) => lag)))
    scope.gauge('mosaik.groups.clients.queued.bytes', labels).set(Math.max(...clients.map(({ queuedBytes }) => queuedBytes)))
    const count = scope.gauge('mosaik.groups.clients', labels)
    return clients.map(() => count)
  })
  const online = (collections?.describeDatabases?.() ?? []).flatMap(({ group, isOnline, client }) => {
    if (client === undefined) return []
    const gauge = scope.gauge('mosaik.groups.client.online', { network, group: shortId(group), replica: client.replica ?? '' })
    return isOnline ? [gauge] : []
  })
  return [...served, ...online]
}

interface Measurement {
  /** Undefined while the disk cannot report its space. */
  space?: DiskSpace | undefined
  isPending?: boolean
}

/** Returns a function that starts to measure each store's disk, and returns the previous results, so it never waits for a disk. */
function spaceMeter(groups: GroupsLayer | undefined): () => ReadonlyMap<GroupId, Measurement> {
  let latest = new Map<GroupId, Measurement>()
  return () => {
    const previous = latest
    latest = new Map()
    for (const { id, store } of groups?.describe() ?? []) {
      const measurement = previous.get(id) ?? {}
      latest.set(id, measurement)
      if (store.space === undefined || measurement.isPending === true) continue
      measurement.isPending = true
      void Promise.try(() => store.space?.())
        .catch(() => undefined)
        .then((space) => Object.assign(measurement, { space, isPending: false }))
    }
    return latest
  }
}
