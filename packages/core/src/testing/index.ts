/**
 * Test support: a simulated network in virtual time, a simulated disk, and the conformance suite for implementations of
 * `Endpoint`.
 *
 * ```ts
 * import { simWorld } from '@mosaik/core/testing'
 *
 * await using world = simWorld({ seed: 7 })
 * const [a, b] = [await world.endpoint('my-app'), await world.endpoint('my-app')]
 * await world.run(a.connect(b.addresses[0]))
 * world.partition(a)
 * await world.run('5s')
 * console.log(a.connections.value.size, world.trace.hash) // 0, and the same hash whenever the seed is 7
 * ```
 *
 * @module
 */
export { simDisk } from './disk/sim-disk.ts'
export type { DiskFault, MountOptions, SimDisk, SimDiskOptions } from './disk/sim-disk.ts'
export { simWorld } from './sim/world.ts'
export type { Group, PathOptions, SimEndpointOptions, SimWorld, SimWorldOptions } from './sim/world-types.ts'
export type { Trace } from './sim/trace.ts'
export { endpointCases, endpointSuite } from './suite/endpoint-suite.ts'
export type { EndpointBuilder, EndpointCase, EndpointSuiteOptions, Rig, SuiteEndpointOptions, SuiteRunner } from './suite/types.ts'
export { streamPair } from './stream-pair.ts'
export type { StreamPair, StreamPairOptions } from './stream-pair.ts'
