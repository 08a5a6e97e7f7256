// Serves the requests of all processes. This runs on the leader if it can, and is right on any number of nodes at once.
import { type Database, defineProcedure } from '@mosaik/collections'
import { PROCEDURE, type QueueReply, type QueueRequest } from '../wire.ts'
import { Listings } from './listings.ts'
import { QueueMap } from './queue-map.ts'
import { type MemoryUsage, QueueRoom } from './room.ts'
import { BatchRunner } from './runner.ts'
import { QueueWaits } from './waits.ts'

type NamedRequest = readonly [map: string, request: QueueRequest]
type RequestHandler = (request: QueueRequest, signal: AbortSignal) => Promise<QueueReply>

export const queueProcedure: ReturnType<typeof defineProcedure<NamedRequest, QueueReply>> = defineProcedure(PROCEDURE, (db, node) => {
  const handlers = new Map<string, RequestHandler>()
  return ([name, request], signal) => {
    if (!handlers.has(name)) handlers.set(name, serveQueues(db, name, node.memory, node.signal))
    return (handlers.get(name) as RequestHandler)(request, signal)
  }
})

function serveQueues(db: Database, name: string, memory: () => MemoryUsage, ended: AbortSignal): RequestHandler {
  const queues = new QueueMap(db, name)
  const listings = new Listings(db, `${name}.workers`, queues.newId)
  const waits = new QueueWaits(db.endpoint.clock, queues)
  const runner = new BatchRunner(db, `${name}.receipts`, queues, waits, new QueueRoom(db.endpoint, queues, memory))
  ended.addEventListener('abort', () => [queues.map, listings.map, runner.receipts].forEach((map) => void map.close()))
  return (request, signal) => {
    switch (request.type) {
      case 'batch':
        return runner.run(request, signal)
      case 'turn':
        return waits.forTurn(request.queue, request.holder, signal)
      case 'events':
        return waits.forEvents(request.queue, request.after, signal)
      case 'list':
        return listings.hold(request.id, request.name, signal)
      case 'listed':
        return listings.settled()
      case 'names':
        return listings.names(signal)
    }
  }
}
