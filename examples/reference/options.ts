import { createNetwork } from 'mosaik'

// A service passes `env: true`, which reads process.env. An object stands in for that here.
const env = { MOSAIK_LISTEN: '127.0.0.1:0' }
await using network = await createNetwork('my-app', { env, discovery: { tags: 'web', purgeAfter: '10m' } })
console.log(network.local.addresses.length > 0) // true

console.log(await createNetwork('my-app', { replicas: 0 }).catch((error) => error.code)) // ERR_INVALID_OPTION
