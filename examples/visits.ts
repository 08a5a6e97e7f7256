import { createNetwork, defineMap } from 'mosaik'

const network = await createNetwork('demo', { zeroConfig: 'machine', closeOnSignal: true })
const visits = network.database('site').writer(defineMap<string, number>('visits'))
await network.ready()

visits.listen(() => console.log(Object.fromEntries(visits))) // runs after each change, whichever process has made it
await visits.increment(process.argv[2] ?? 'ann')
