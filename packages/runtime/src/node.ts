import { type Endpoint, MosaikError, type WaitOptions } from '@mosaik/core'
import { check, explained, refuseSpellings, waitNames, warnUnknownOptions, withoutContext } from '@mosaik/core/internal'
import { createDiscovery } from '@mosaik/discovery'
import type { Discovery } from '@mosaik/discovery'
import { createInspector } from '@mosaik/inspect'
import { reportHealth } from './health-metrics.ts'
import { checkLayers, LAYER_NAMES, type Layers, type OpenLayers } from './layers.ts'
import { memoryLimitOf } from './memory-size.ts'
import { closeTimeout, groupsOptions, inspectorOptions, withDefaults } from './options.ts'
import { createReadiness, untilReady } from './readiness.ts'
import { type InspectedLayers, Shutdown } from './shutdown.ts'
import type { AnyNodeOptions, BaseNode, LayerOptions, MosaikNode, NodeOptions } from './types.ts'

/** Longer than most scripts run, and short enough for a program that waits to see a client in its catalog. */
const CLIENT_ANNOUNCE_AFTER_MS = 3000

/** The options that do not concern the endpoint or the process. */
const SHARED_OPTIONS = ['discovery', 'replicas', 'quorum', 'existing', 'client', 'zone', 'memoryLimit', 'inspect', 'signal'] as const

/** The options of `nodeOn` and `networkOn`, besides those of the layers. */
export type NodeOnOptions = Pick<NodeOptions, (typeof SHARED_OPTIONS)[number]>

/** The properties that a program may read from the promise of a node if it forgets `await`. */
export const NODE_MEMBERS: readonly (string | symbol)[] = [
  ...['id', 'local', 'discovery', 'metrics', 'isReady', 'ready', 'whyNotReady', 'close'],
  ...LAYER_NAMES,
  Symbol.asyncDispose,
]

/**
 * Hooks through which `createNode` reports shutdown signals to a network, and cleans up after the network has
 * closed.
 */
export interface Lifecycle {
  /** Returns true if the node has been asked to stop and is finishing its work. */
  readonly isDraining: () => boolean
  /** Returns true if the process has received a termination signal and will exit once the network has closed. */
  readonly willExit: () => boolean
  /** Runs after the endpoint has closed. */
  readonly onClosed: () => Promise<void>
}

/**
 * Builds a node on an endpoint that you have created, such as one of the simulated world. `createNode` does the same, but creates the endpoint
 * itself.
 *
 * On success, the node takes ownership of the endpoint, so closing the node also closes the endpoint.
 *
 * The call rejects if one of the node's layers, such as discovery, fails to start. On abort, it rejects with
 * `signal.reason`. In both cases you still own the endpoint.
 */
export async function nodeOn<L extends Layers>(
  endpoint: Endpoint,
  layers: L,
  options: NodeOnOptions & NoInfer<LayerOptions<L>> = {},
): Promise<MosaikNode<L>> {
  refuseSpellings('the network', options, [...SHARED_OPTIONS, ...LAYER_NAMES])
  checkLayers(layers, options)
  return (await withoutContext(buildNode, endpoint, layers, options as AnyNodeOptions)) as MosaikNode<L>
}

export async function buildNode(
  endpoint: Endpoint,
  create: Layers,
  options: AnyNodeOptions,
  lifecycle?: Lifecycle,
): Promise<BaseNode & OpenLayers> {
  options.signal?.throwIfAborted()
  const discovery = await createDiscovery(endpoint, withClientDefaults(options))
  const layers = await upperLayers(discovery, create, options)
  const { streams, functions, groups, collections } = layers
  const ended = new AbortController()
  let warnsOnRead = false
  const shutdown = new Shutdown(layers, {
    isSignalled: () => lifecycle?.isDraining() === true,
    onBegun: () => ended.abort(new MosaikError('ERR_CLOSED', 'the network was closed')),
    onDrained: () => (warnsOnRead = true),
    onClosed: lifecycle?.onClosed,
  })
  const close: BaseNode['close'] = async (closeOptions) => await shutdown.close(closeTimeout(closeOptions))
  const { reasons, awaited } = createReadiness(layers, () => ended.signal.aborted || lifecycle?.isDraining() === true)
  const wait = async (waitOptions: WaitOptions, until: (signal: AbortSignal) => Promise<unknown>, missing: () => string): Promise<void> => {
    warnUnknownOptions(endpoint.logger, waitNames, waitOptions)
    const { signal } = waitOptions
    await explained(until(signal === undefined ? ended.signal : AbortSignal.any([signal, ended.signal])), signal, missing)
  }
  reportHealth(layers, () => reasons().length === 0, ended.signal)

  return {
    id: endpoint.networkId,
    local: {
      id: endpoint.id,
      get addresses() {
        return endpoint.addresses
      },
      online: (given = {}) =>
        wait(
          given,
          (signal) => endpoint.online.until(Boolean, { signal }),
          () => 'waited for a public address or a relay, but this node has neither',
        ),
    },
    get discovery() {
      if (warnsOnRead) {
        warnsOnRead = false
        endpoint.logger.warn(
          'network.discovery was read after the network was closed, so its data no longer changes; close the network after its last use',
        )
      }
      return discovery
    },
    ...(streams && { streams }),
    ...(functions && { functions }),
    ...(groups && { groups }),
    ...(collections && { collections }),
    metrics: endpoint.metrics,
    get isReady() {
      return reasons().length === 0
    },
    ready: (given = {}) =>
      wait(
        given,
        (signal) => untilReady(layers, awaited, signal),
        () => awaited().join('; '),
      ).catch((error: unknown) => rejectUnlessExiting(error, lifecycle)),
    whyNotReady: reasons,
    close,
    [Symbol.asyncDispose]: () => close(),
  }
}

/**
 * Returns a promise that rejects with `error`, with one exception.
 *
 * If the error is `ERR_CLOSED` and the process is about to exit, the promise stays pending. The application may be
 * awaiting it at the top level, where a rejection would crash the process before the node has finished closing.
 */
function rejectUnlessExiting(error: unknown, lifecycle: Lifecycle | undefined): Promise<never> {
  return MosaikError.is(error, 'ERR_CLOSED') && lifecycle?.willExit() === true ? new Promise(() => {}) : Promise.reject(error)
}

/** Creates the layers above the discovery, and the inspector. If one fails, closes those before it, and the discovery. */
async function upperLayers(discovery: Discovery, create: Layers, options: AnyNodeOptions): Promise<InspectedLayers> {
  await using opened = new AsyncDisposableStack()
  opened.use(discovery)
  options.signal?.throwIfAborted()
  const streams = opened.use(create.streams?.(discovery, options.streams as never))
  const functions = opened.use(create.functions?.(discovery, options.functions as never))
  const groups = opened.use(create.groups?.(discovery, groupsOptions(options) as never))
  const collections = opened.use(create.collections?.(groups as never, { total: memoryLimitOf('memoryLimit', options.memoryLimit) }))
  const layers = { discovery, streams, functions, groups, collections }
  const inspector = createInspector(layers, inspectorOptions(options.inspect))
  opened.move()
  return { ...layers, inspector }
}

function withClientDefaults({ discovery, client, groups }: AnyNodeOptions): AnyNodeOptions['discovery'] {
  const isClient = (groups?.client ?? client) === true
  return isClient ? withDefaults(check.options('discovery', discovery), { announceAfter: CLIENT_ANNOUNCE_AFTER_MS }) : discovery
}
