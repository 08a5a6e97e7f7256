import { createNetwork, defineMap } from '@mosaik/node'
import type { MapWriter } from '@mosaik/node'

await using network = await createNetwork('tutorial', { listen: [] })
const db = network.database('shop')
const handles = new Map<string, MapWriter<string, string>>()

function settingsOf(tenant: string): MapWriter<string, string> {
  const handle = handles.get(tenant) ?? db.writer(defineMap<string, string>(`settings/${tenant}`))
  handles.set(tenant, handle)
  return handle
}

await settingsOf('acme').set('theme', 'dark')
await settingsOf('globex').set('theme', 'light')

await db.drop('settings/globex') // removes the tenant's data on every replica
for (const { name, entries } of db.list()) console.log(name, entries)

// Prints:
// settings/acme 1
