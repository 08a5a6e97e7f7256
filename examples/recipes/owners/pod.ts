import { randomUUID } from 'node:crypto'
import { createInterface } from 'node:readline'
import { createCollections, openDatabase } from 'mosaik/collections'
import { MosaikError } from 'mosaik/core'
import { createFunctions } from 'mosaik/functions'
import { createGroups } from 'mosaik/raft'
import { createNode } from 'mosaik/runtime'
import { Append, hostRooms } from './rooms.ts'

const layers = { functions: createFunctions, groups: createGroups, collections: createCollections }
await using node = await createNode('tutorial', layers, { zeroConfig: 'machine', closeOnSignal: true })
hostRooms(node.functions, openDatabase(node.collections, 'rooms')).catch((error: unknown) => {
  if (!MosaikError.is(error, 'ERR_CLOSED')) throw error // ERR_CLOSED means that this pod is stopping
})
await node.ready()
console.log('type a room and a word, such as: lobby hello')

const append = node.functions.caller(Append)
const author = randomUUID()
let number = 0
for await (const line of createInterface(process.stdin)) {
  const [room = '', word = ''] = line.split(' ')
  const text = await append.call({ room, author, number: ++number, text: `${word} ` }, { key: room })
  console.log(`${room} on ${append.ownerOf(room)}: ${text}`)
}
