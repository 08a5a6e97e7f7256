import type { Endpoint } from '@mosaik/core'
import { previous } from '../../raft/test/releases/mixed.ts'
import type { DatabaseOptions, networkOn } from '../src/index.ts'

/** The bundle of a release has only the layers, so this composes the part of a node that a pod uses. */
export const released = {
  ...previous,
  async networkOn(endpoint: Endpoint, options: Parameters<typeof networkOn>[1] = {}) {
    const discovery = await previous.createDiscovery(endpoint, options.discovery)
    const groups = previous.createGroups(discovery, options.groups)
    const collections = previous.createCollections(groups)
    return {
      database: (name: string, given?: DatabaseOptions) => previous.openDatabase(collections, name, given),
      async close() {
        for (const layer of [collections, groups, discovery, endpoint]) await layer.close()
      },
    }
  },
}
