import type { Endpoint } from '@mosaik/core'
import { previous } from '../../raft/test/releases/mixed.ts'
import type { Release } from '../../raft/test/releases/released.ts'
import type { DatabaseOptions, networkOn } from '../src/index.ts'

/** The bundle of a release has only the layers, so this composes the part of a node that a pod uses. */
const libraryOf = (release: Release) => ({
  ...release,
  async networkOn(endpoint: Endpoint, options: Parameters<typeof networkOn>[1] = {}) {
    const discovery = await release.createDiscovery(endpoint, options.discovery)
    const groups = release.createGroups(discovery, options.groups)
    const collections = release.createCollections(groups)
    return {
      database: (name: string, given?: DatabaseOptions) => release.openDatabase(collections, name, given),
      async close() {
        for (const layer of [collections, groups, discovery, endpoint]) await layer.close()
      },
    }
  },
})

export const released = libraryOf(previous)
