import { createNetwork } from 'mosaik'
import { unstorageDriver } from 'mosaik/adapters/unstorage'

export default defineNitroPlugin((nitro) => {
  // A build that prerenders runs the plugins too, and must not start a node.
  if (import.meta.prerender) return
  const network = createNetwork('shop', { env: true })
  const storage = useStorage()
  // In development, Nitro has mounted a directory here. With `false`, it is unmounted at once.
  void storage.unmount('cache', false)
  // With `maxBytes`, the oldest entries make room for new ones.
  const db = network.then((node) => node.database('shop'))
  storage.mount('cache', unstorageDriver(db, { maxBytes: 16 * 2 ** 20 }))
  nitro.hooks.hook('close', async () => await (await network).close())
})
