/** Marks the functions that create the layers, so that `createNode` can recognize them without importing them. */

// A function's name does not survive minifying.
const LAYER = Symbol.for('mosaik.layer')

/** Marks `factory` as the function that creates the layer `name`. */
export function markLayerFactory(factory: object, name: string): void {
  Object.defineProperty(factory, LAYER, { value: name })
}

/** Returns the name of the layer that `factory` creates. Returns undefined for any other function, including a wrapper of a factory. */
export function layerOfFactory(factory: object): string | undefined {
  return (factory as { readonly [LAYER]?: string })[LAYER]
}
