/**
 * A node that has only the layers that you choose. Like a node of `createNetwork`, it has a data directory, readiness, probes,
 * metrics, reports for the `mosaik` command, and a graceful stop.
 *
 * ```ts
 * import { createNode } from '@mosaik/runtime'
 * import { createStreams } from '@mosaik/streams'
 *
 * await using node = await createNode('my-app', { streams: createStreams }, { env: true, closeOnSignal: true })
 * await node.ready()
 * console.log(node.streams.describe())
 * ```
 *
 * @module
 */
export { createNode } from './create-node.ts'
export { healthFetchHandler, healthHandler } from './health.ts'
export type { HealthRequest, HealthResponse } from './health.ts'
export type { Layers } from './layers.ts'
export { nodeOn } from './node.ts'
export type { NodeOnOptions } from './node.ts'
export type { BaseNode, CloseOnSignalOptions, LayerOptions, MosaikNode, NodeOptions } from './types.ts'
