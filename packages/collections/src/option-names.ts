import { optionNames } from '@mosaik/core'
import type { OptionNames } from '@mosaik/core'
import type { CollectionOptions } from './types/index.ts'

/** What is within `sync` and `consensus` is looked at when the group is joined. */
export const DEFINITION: OptionNames = optionNames<CollectionOptions & { capacity?: number }>('the definition of a collection', {
  version: true,
  sync: true,
  secret: true,
  requireTicket: true,
  consensus: true,
  storage: true,
  quorum: true,
  capacity: true,
})

/** The second argument of `defineMap` and `definePriorityQueue`, in which options are easily put by mistake. */
export const TYPES: OptionNames = optionNames<{ priority?: unknown; key?: unknown; value?: unknown }>(
  'an object of types',
  { priority: true, key: true, value: true },
  Object.fromEntries(Array.from(DEFINITION.names.keys(), (name) => [name, `it in the third argument: (name, {}, { ${name}: … })`])),
)
