import type { CollectionWrite } from '../kinds/kind.ts'
import type { Model } from './model.ts'

/** Applies a write to the model, and returns its result. */
export function modelResult({ methods }: Model, { method, args }: CollectionWrite): unknown {
  const does = methods[method] as ((...args: readonly unknown[]) => unknown) | undefined
  if (does === undefined) throw new Error(`the model has no method ${method}`)
  return does(...args)
}
