import { createNetwork, defineMap, MosaikError } from 'mosaik'

await using network = await createNetwork('my-app', { listen: [], memoryLimit: '1MiB', logger: false })
const files = network.database('shop').writer(defineMap<number, Uint8Array>('files'))

try {
  for (let id = 0; id < 100; id++) await files.set(id, new Uint8Array(100_000))
} catch (error) {
  console.log(MosaikError.is(error, 'ERR_FULL')) // true
}

await files.clear()
await files.set(0, new Uint8Array(100_000))
console.log(files.size) // 1
