import { createNetwork, defineMap } from 'mosaik'

const Settings = defineMap<string, string>('settings')

// These nodes stand in for three replicas each of `mosaik serve tenants-a` and `mosaik serve tenants-b`.
await using a = await createNetwork('tutorial', { listen: ['127.0.0.1:0'] })
await using b = await createNetwork('tutorial', { listen: ['127.0.0.1:0'], bootstrap: a.local.addresses })
await Promise.all([a.database('tenants-a').ready(), b.database('tenants-b').ready()])

await using network = await createNetwork('tutorial', { client: true, listen: [], bootstrap: [...a.local.addresses, ...b.local.addresses] })
const settingsIn = (group: string) => network.database(group).writer(Settings, { copy: false })
const tenants = { acme: settingsIn('tenants-a'), globex: settingsIn('tenants-b') }
await network.ready()

await tenants.acme.set('acme/theme', 'dark')
await tenants.globex.set('globex/theme', 'light')
console.log(await tenants.globex.fetchRange({ prefix: 'globex/', limit: 100 }))

// Prints:
// [ [ 'globex/theme', 'light' ] ]
