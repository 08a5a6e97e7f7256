/**
 * What a node needs from each layer. The layers satisfy these interfaces without this package importing them, so a program installs
 * only those that it uses.
 */
import { type Duration, MosaikError } from '@mosaik/core'
import { check, layerOfFactory, type OpenGroup } from '@mosaik/core/internal'
import type { Discovery } from '@mosaik/discovery'
import type { Inspected } from '@mosaik/inspect'

/**
 * The layers of a node, each specified by the function that creates it. Pass that function itself, not a wrapper. Every node also has an
 * endpoint and a discovery.
 */
export interface Layers {
  /** `createStreams` */
  readonly streams?: (discovery: Discovery, options: never) => StreamsLayer
  /** `createFunctions` */
  readonly functions?: (discovery: Discovery, options: never) => FunctionsLayer
  /** `createGroups` */
  readonly groups?: (discovery: Discovery, options: never) => GroupsLayer
  /** `createCollections`, which needs `groups`. */
  readonly collections?: (groups: never, memory: { readonly total: number | undefined }) => CollectionsLayer
  /** @internal The function that the program has called, for messages. */
  readonly caller?: string
}

export type LayerName = 'streams' | 'functions' | 'groups' | 'collections'

/** The running layers of a node. */
export interface OpenLayers {
  readonly discovery: Discovery
  readonly streams?: StreamsLayer | undefined
  readonly functions?: FunctionsLayer | undefined
  readonly groups?: GroupsLayer | undefined
  readonly collections?: CollectionsLayer | undefined
}

type Layer<Name extends LayerName> = NonNullable<Inspected[Name]> &
  AsyncDisposable & { close(options?: { readonly timeout?: Duration }): Promise<void> }

// The interfaces `Streams`, `Functions`, `Groups` and `Collections` document these members.
export type StreamsLayer = Layer<'streams'> & { unready?(): readonly string[] }
export type FunctionsLayer = Layer<'functions'> & { readonly isUsed: boolean; drain?(): Promise<void> | undefined }
export type GroupsLayer = Layer<'groups'> & { failures?(): readonly OpenGroup[]; noteReady?(): void }
export type CollectionsLayer = Layer<'collections'> & {
  windDown?(timeout: number): void
  drain?(timeout: number): Promise<void> | undefined
  finish?(timeout: number): Promise<void> | undefined
}

const FACTORIES: Readonly<Record<LayerName, string>> = {
  streams: 'createStreams',
  functions: 'createFunctions',
  groups: 'createGroups',
  collections: 'createCollections',
}
export const LAYER_NAMES = Object.keys(FACTORIES) as readonly LayerName[]

/** Throws `ERR_INVALID_OPTION` unless `layers` can form a node, and has every layer for which `options` has a section. */
export function checkLayers(layers: Layers, options: { readonly [Name in LayerName]?: unknown }): void {
  if (typeof layers !== 'object' || layers === null || Array.isArray(layers))
    refuse('the layers are not an object; pass them as the second argument, such as { streams: createStreams }')
  for (const name of Object.keys(layers)) {
    if (name !== 'caller' && !Object.hasOwn(FACTORIES, name))
      refuse(`${name} is not a layer; the second argument takes ${LAYER_NAMES.join(', ')}, and the third takes the options`)
  }
  for (const name of LAYER_NAMES) {
    const create = check.callback(`the layer ${name}`, layers[name])
    if (create !== undefined) checkFactory(name, create)
    if (create === undefined && options[name] !== undefined)
      refuse(`the option ${name} is set, but the node lacks that layer; add ${name}: ${FACTORIES[name]} to its layers`)
  }
  if (layers.collections !== undefined && layers.groups === undefined)
    refuse('the layer collections runs on groups, which the node lacks; add groups: createGroups to its layers')
}

/** A wrapper could drop the options through which a layer gets its data directory, `replicas` and memory limit. */
function checkFactory(name: LayerName, create: object): void {
  const created = layerOfFactory(create)
  if (created === name) return
  const factory = FACTORIES[name]
  if (created !== undefined) refuse(`the layer ${name} is set to the function that creates ${created}; pass ${name}: ${factory}`)
  refuse(
    `the layer ${name} is set to a function other than ${factory}; pass ${name}: ${factory} itself, without a wrapper, and put its options into the third argument`,
  )
}

function refuse(message: string): never {
  throw new MosaikError('ERR_INVALID_OPTION', message)
}
