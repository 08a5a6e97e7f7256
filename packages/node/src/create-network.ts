import type { Endpoint } from '@mosaik/core'
import {
  check,
  EXPOSURE_IS_KNOWN,
  mustAwait,
  systemEnvironment,
  systemMemory,
  warnUnknownOptions,
  withoutContext,
} from '@mosaik/core/internal'
import { systemDisk } from '@mosaik/core/system'
import { SignalCloser } from './close-on-signal.ts'
import { openDataDirectory } from './data-directory.ts'
import { ignoredVariables, suspectSettings, withEnvironment, withGroupVariables } from './environment.ts'
import { describeLimits, memoryLimits } from './memory-limit.ts'
import { warnIfNoPeers } from './warn-no-peers.ts'
import { buildNetwork } from './network.ts'
import { openEndpoint } from './open-endpoint.ts'
import { discoveryOptions, groupsOptions, NETWORK } from './options.ts'
import type { Environment, Network, NetworkOptions } from './types.ts'

/**
 * Starts a node. Resolves as soon as the node is listening; it continues to discover peers in the background.
 *
 * Rejects with:
 * - `ERR_INVALID_OPTION` for an invalid option or environment variable;
 * - `ERR_LISTEN` if an address of `listen` cannot be bound, unless the node is a client and a free port can;
 * - `ERR_STORAGE` if `dataDir` cannot be used, or if other users can write to the directory that `zeroConfig` uses;
 * - `signal.reason` on abort.
 */
export function createNetwork(name: string, options?: NetworkOptions): Promise<Network> {
  return ofNetwork(withoutContext(start, name, options))
}

const ofNetwork = mustAwait('createNetwork', [
  ...['id', 'local', 'discovery', 'streams', 'functions', 'groups', 'collections', 'database', 'metrics'],
  ...['isReady', 'ready', 'whyNotReady', 'close'],
  Symbol.asyncDispose,
])

async function start(name: string, given: NetworkOptions | undefined): Promise<Network> {
  const env = environmentOf(check.options('options', given))
  const options = env === undefined ? (given ?? {}) : withEnvironment(given ?? {}, env)
  const { closeOnSignal = false, zeroConfig = false, inspect } = options
  using starting = whileStarting(check.having('signal', options.signal, ['throwIfAborted', 'addEventListener']))
  const discovery = discoveryOptions(options)
  const streams = check.options('streams', options.streams)
  const functions = check.options('functions', options.functions)
  const completed = withGroupVariables(options, systemEnvironment())
  const groups = groupsOptions(completed)
  const isClient = groups.client === true
  const used = isClient ? { ...options, dataDir: false as const } : options
  const { dataDir = false } = used
  const memory = systemMemory()
  const limits = memoryLimits(completed.memoryLimit, memory)
  const closer = closeOnSignal === false ? undefined : new SignalCloser(closeOnSignal)
  const data = dataDir === false ? undefined : await openDataDirectory(systemDisk, check.text('dataDir', dataDir), options.secretKey)
  let endpoint: Endpoint | undefined
  try {
    const opened = await openEndpoint(
      name,
      data === undefined ? options : { ...options, secretKey: data.secretKey },
      isClient,
      starting.signal,
    )
    endpoint = opened.endpoint
    warnUnknownOptions(endpoint.logger, NETWORK, given)
    endpoint.logger.info('%s', describeLimits(limits, memory, completed.memoryLimit !== undefined))
    for (const line of ignoredVariables(env, systemEnvironment(), used)) endpoint.logger.warn('%s', line)
    for (const line of suspectSettings(name, used, systemEnvironment())) endpoint.logger.warn('%s', line)
    if (isExposedUnawares(options)) endpoint.logger.warn(EXPOSED)
    const layers = {
      discovery: discoveryOptions({ discovery, bootstrap: opened.taken }),
      streams,
      functions,
      groups: data === undefined || groups.storage !== undefined ? groups : { ...groups, storage: data.storage },
      ...(inspect !== undefined && { inspect }),
      ...limits,
      signal: starting.signal,
    }
    const network = await buildNetwork(endpoint, layers, {
      isDraining: () => closer?.isDraining === true,
      willExit: () => closer?.willExit === true,
      onClosed: async () => {
        closer?.[Symbol.dispose]()
        await data?.close()
      },
    })
    if (zeroConfig !== false && zeroConfig !== 'off') warnIfNoPeers(network)
    closer?.watch(network)
    return network
  } catch (error) {
    await endpoint?.close()
    await data?.close()
    throw error
  }
}

const EXPOSED =
  "this node listens on every interface, so anyone who reaches this machine and knows the network's name can join; " +
  "zeroConfig: 'machine' limits only the search for peers. Set listen: ['127.0.0.1:0'], or a secret"

/** Returns true if the options suggest a network on one machine, but other machines can join it. */
function isExposedUnawares(options: NetworkOptions): boolean {
  const { zeroConfig, listen, secret, bootstrap } = options
  return zeroConfig === 'machine' && listen === undefined && !secret && !bootstrap?.length && !(EXPOSURE_IS_KNOWN in options)
}

function environmentOf({ env = false }: NetworkOptions): Environment | undefined {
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
