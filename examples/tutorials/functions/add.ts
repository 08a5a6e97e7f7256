import { createNetwork, defineFunction } from 'mosaik'

const Add = defineFunction<number[], number>('add')

await using server = await createNetwork('tutorial', { zeroConfig: 'machine' })
await using client = await createNetwork('tutorial', { zeroConfig: 'machine' })

server.functions.serve(Add, (numbers) => numbers.reduce((sum, n) => sum + n, 0))

const add = client.functions.caller(Add) // create it once, and reuse it
console.log(await add.call([1, 2, 3], { timeout: '20s' }))
