import { type Endpoint, silentLogger } from '@mosaik/core'
import { check, mustAwait, systemEnvironment, warnUnknownOptions, withoutContext } from '@mosaik/core/internal'
import { systemDisk } from '@mosaik/core/system'
import { SignalCloser } from './close-on-signal.ts'
import { assertHasNoStores, openDataDirectory } from './data-directory.ts'
import {
  assertBootstrapIsUsed,
  assertDataDirIsUsed,
  assertSecretIsUsed,
  assertVariablesAreSpelt,
  ignoredVariables,
  namesPeers,
  suspectSettings,
  withEnvironment,
  withGroupVariables,
} from './environment.ts'
import { checkLayers, type Layers } from './layers.ts'
import { memoryLimitOf } from './memory-size.ts'
import { buildNode, NODE_MEMBERS } from './node.ts'
import { openEndpoint } from './open-endpoint.ts'
import { discoveryOptions, groupsOptions, NETWORK, withDefaults } from './options.ts'
import type { AnyNodeOptions, BaseNode, Environment, GroupsSettings, LayerOptions, MosaikNode, NodeOptions } from './types.ts'
import { warnIfNoPeers } from './warn-no-peers.ts'

/**
 * Starts a node that has only the layers that you pass. It takes the options of `createNetwork`, and behaves like its result. Resolves as
 * soon as the node is listening; it continues to discover peers in the background.
 *
 * ```ts
 * await using node = await createNode('my-app', { streams: createStreams }, { env: true, closeOnSignal: true })
 * ```
 *
 * Rejects like `createNetwork`, and with `ERR_INVALID_OPTION` if:
 * - a layer is set to anything other than its own function, such as a wrapper of that function;
 * - `collections` or an option needs a layer that is missing;
 * - the data directory has the stores of groups, but the layer `groups` is missing.
 */
export function createNode<L extends Layers>(
  name: string,
  layers: L,
  options?: NodeOptions & NoInfer<LayerOptions<L>>,
): Promise<MosaikNode<L>> {
  return ofNode(withoutContext(start, name, layers, options as AnyNodeOptions | undefined)) as Promise<MosaikNode<L>>
}

const ofNode = mustAwait('createNode', NODE_MEMBERS)

async function start(name: string, layers: Layers, given: AnyNodeOptions | undefined): Promise<BaseNode> {
  checkLayers(layers, check.options('options', given))
  const { caller = 'createNode' } = layers
  const hasGroups = layers.groups !== undefined
  const known = { ...NETWORK, of: caller }
  const env = environmentOf(given ?? {})
  warnUnknownOptions(silentLogger, known, given) // refuses a misspelt secret before a port opens; the warnings need the endpoint
  assertVariablesAreSpelt(env, systemEnvironment())
  if (given?.env !== false) assertSecretIsUsed(given ?? {}, env ?? systemEnvironment())
  const options = env === undefined ? (given ?? {}) : withEnvironment(given ?? {}, env, hasGroups)
  const { closeOnSignal = false, zeroConfig = false, inspect } = options
  using starting = whileStarting(check.having('signal', options.signal, ['throwIfAborted', 'addEventListener']))
  const discovery = discoveryOptions(options)
  const streams = check.options('streams', options.streams)
  const functions = check.options('functions', options.functions)
  const completed = withGroupVariables(options, systemEnvironment(), hasGroups)
  const groups = groupsOptions(completed)
  const isClient = groups.client === true
  const used = isClient ? { ...options, dataDir: false as const } : options
  if (hasGroups) assertDataDirIsUsed(env, systemEnvironment(), used, caller)
  assertBootstrapIsUsed(env, systemEnvironment(), given ?? {}, caller)
  const { dataDir = false } = used
  const memoryLimit = memoryLimitOf('memoryLimit', completed.memoryLimit)
  const closer = closeOnSignal === false ? undefined : new SignalCloser(closeOnSignal)
  const data = dataDir === false ? undefined : await openDataDirectory(systemDisk, check.text('dataDir', dataDir), options.secretKey)
  let endpoint: Endpoint | undefined
  try {
    if (!hasGroups && data !== undefined) assertHasNoStores(data)
    const opened = await openEndpoint(
      name,
      data === undefined ? options : { ...options, secretKey: data.secretKey },
      isClient,
      starting.signal,
    )
    endpoint = opened.endpoint
    warnUnknownOptions(endpoint.logger, known, given)
    for (const line of ignoredVariables(env, systemEnvironment(), used, caller)) endpoint.logger.warn('%s', line)
    for (const line of suspectSettings(name, used, systemEnvironment())) endpoint.logger.warn('%s', line)
    const settings = {
      discovery: discoveryOptions({ discovery, bootstrap: opened.taken }),
      streams,
      functions,
      groups: withDeployment(withDefaults(groups, { directory: data?.groups }), options, env),
      ...(inspect !== undefined && { inspect }),
      ...(memoryLimit !== undefined && { memoryLimit }),
      signal: starting.signal,
    }
    const network = await buildNode(endpoint, layers, settings, {
      isDraining: () => closer?.isDraining === true,
      willExit: () => closer?.willExit === true,
      onClosed: async () => {
        closer?.[Symbol.dispose]()
        await data?.close()
      },
    })
    if (zeroConfig !== false && zeroConfig !== 'off') warnIfNoPeers(network, discovery)
    closer?.watch(network)
    return network
  } catch (error) {
    await endpoint?.close()
    await data?.close()
    throw error
  }
}

/** Tells the groups of a node that takes its peers from the environment whether it has chosen its storage. A client's directory is ignored, so it is no choice. */
function withDeployment(groups: GroupsSettings, { dataDir, isDeployed }: NodeOptions, env: Environment | undefined): GroupsSettings {
  if (isDeployed !== true && !namesPeers(env)) return groups
  return { ...groups, deployment: { hasChosenStorage: (groups.storage ?? groups.directory) !== undefined || dataDir === false } }
}

function environmentOf({ env = false }: NodeOptions): Environment | undefined {
  if (typeof env === 'boolean') return env ? systemEnvironment() : undefined
  return check.options('env', env)
}

/**
 * Returns a signal that aborts with the caller's `signal`, but only until the result is disposed. This keeps a timeout
 * that was meant for startup from stopping the node after it has started.
 */
function whileStarting(signal: AbortSignal | undefined): { readonly signal: AbortSignal } & Disposable {
  signal?.throwIfAborted()
  const starting = new AbortController()
  const abort = (): void => starting.abort(signal?.reason)
  signal?.addEventListener('abort', abort, { once: true })
  return { signal: starting.signal, [Symbol.dispose]: () => signal?.removeEventListener('abort', abort) }
}
