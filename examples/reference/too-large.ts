import { createNetwork, defineMap } from 'mosaik'

await using network = await createNetwork('my-app', { listen: [] })
const files = network.database('shop').writer(defineMap<string, Uint8Array>('files'))

console.log(await files.set('video', new Uint8Array(17 * 2 ** 20)).catch((error) => error.code)) // ERR_TOO_LARGE
