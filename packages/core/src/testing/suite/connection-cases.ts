import assert from 'node:assert/strict'
import { generateSecretKey } from '../../identity/secret-key.ts'
import { verify } from '../../identity/sign.ts'
import type { PeerId } from '../../id/types.ts'
import type { ByteStream, Endpoint } from '../../net/endpoint.ts'
import { patternBytes, record } from './recorder.ts'
import {
  addressOf,
  assertRejectsWith,
  assertEcho,
  closedOf,
  openStream,
  ECHO,
  isConnected,
  isGone,
  openBoth,
  plainAddressOf,
  serveEcho,
} from './rig.ts'
import type { EndpointCase, Rig } from './types.ts'

const TALK = '/mosaik/suite/talk/1.0'
/** Time allowed for detecting a killed peer: the expected 4 s, plus a margin for busy machines. */
const NOTICED_MS = 8000

/** Cases for the lifecycle of connections and endpoints. */
export const connectionCases: readonly EndpointCase[] = [
  {
    name: 'simultaneous dials end in one connection, and streams survive',
    run: async (rig) => {
      const [a, b] = [await rig.create(), await rig.create()]
      serveEcho(a)
      serveEcho(b)
      const opening = Promise.all([
        a.open(addressOf(b), ECHO),
        b.open(addressOf(a), ECHO),
        a.connect(addressOf(b)),
        b.connect(addressOf(a)),
      ])
      const [there, back] = await rig.wait(opening, 'both simultaneous dials to succeed', 12_000)
      const recorders = [record(there), record(back)]
      await rig.quiet(1000)
      assert.deepEqual([[...a.connections.value], [...b.connections.value]], [[b.id], [a.id]])
      there.send(new TextEncoder().encode('there'))
      back.send(new TextEncoder().encode('back!'))
      await rig.wait(Promise.all(recorders.map((recorder) => recorder.until((seen) => seen.received === 5))), 'the echo on both streams')
      assert.deepEqual([recorders[0]?.closed, recorders[1]?.closed], [undefined, undefined])
    },
  },
  {
    name: 'disconnect says goodbye: both sides drop the peer and 10 of 10 streams are reset',
    run: async (rig) => {
      const { a, b, recorders } = await tenStreams(rig)
      await rig.wait(a.disconnect(b.id), 'disconnect() to finish')
      await rig.wait(Promise.all([isGone(a, b.id), isGone(b, a.id)]), 'both sides to drop the connection', 2500)
      await assertAllReset(rig, recorders)
      serveEcho(b)
      await assertEcho(rig, a, addressOf(b), 'and again')
    },
  },
  {
    name: 'release ends an idle connection that this side opened, and no other',
    run: async (rig) => {
      const [a, b] = [await rig.create(), await rig.create()]
      serveEcho(b)
      await rig.wait(a.connect(addressOf(b)), 'the connection to open')
      await rig.wait(isConnected(b, a.id), 'the accepting side to report the connection')
      b.release(a.id)
      const stream = await rig.wait(a.open(b.id, ECHO), 'a stream to open')
      const recorder = record(stream)
      a.release(b.id)
      await rig.quiet(500)
      assert.deepEqual([[...a.connections.value], [...b.connections.value], recorder.closed], [[b.id], [a.id], undefined])
      stream.end()
      await rig.wait(closedOf(recorder), 'the end of the stream')
      await rig.quiet(200)
      a.release(b.id)
      await rig.wait(Promise.all([isGone(a, b.id), isGone(b, a.id)]), 'both sides to drop the connection', 2500)
      await assertEcho(rig, a, addressOf(b), 'and again')
    },
  },
  {
    name: 'a killed peer is noticed, and 10 of 10 streams close',
    needs: 'kill',
    run: async (rig) => {
      const { a, b, recorders } = await tenStreams(rig)
      await rig.kill(b)
      await rig.wait(isGone(a, b.id), 'the connection to be dropped', NOTICED_MS)
      await assertAllReset(rig, recorders.slice(0, 10))
    },
  },
  {
    name: 'onBroken tells of a peer that was killed, and not of a goodbye (where the endpoint has it)',
    needs: 'kill',
    run: async (rig) => {
      const [a, b, c] = [await rig.create(), await rig.create(), await rig.create()]
      const broken: PeerId[] = []
      a.onBroken?.((peer) => broken.push(peer))
      await rig.wait(Promise.all([a.connect(addressOf(b)), c.connect(addressOf(a))]), 'both connections to open')
      await rig.wait(isConnected(a, c.id), 'the accepting side to report the connection')
      const directions = [a.connection?.(b.id)?.direction ?? 'outbound', a.connection?.(c.id)?.direction ?? 'inbound']
      assert.deepEqual(directions, ['outbound', 'inbound'])
      await rig.wait(c.close(), 'the endpoint to close gracefully')
      await rig.kill(b)
      await rig.wait(Promise.all([isGone(a, b.id), isGone(a, c.id)]), 'the connections to be dropped', NOTICED_MS)
      await rig.quiet(100)
      assert.deepEqual(broken, a.onBroken === undefined ? [] : [b.id])
      assert.equal(a.connection?.(b.id), undefined)
    },
  },
  {
    name: 'a restarted peer replaces its old connection',
    needs: 'kill',
    run: async (rig) => {
      const secretKey = generateSecretKey()
      const [a, old] = [await rig.create(), await rig.create({ secretKey })]
      const [near] = await openBoth(rig, a, old, TALK)
      const recorder = record(near)
      await rig.kill(old)
      const b = await rig.create({ secretKey })
      serveEcho(a)
      await assertEcho(rig, b, addressOf(a), 'back again')
      await rig.wait(closedOf(recorder), 'the old stream to close', NOTICED_MS)
      assert.ok(recorder.closed?.error instanceof Error)
      await rig.wait(isConnected(a, b.id), 'the new connection')
      serveEcho(b)
      await assertEcho(rig, a, b.id, 'welcome')
    },
  },
  {
    name: 'close delivers what was sent, and tells the others',
    run: async (rig) => {
      const { a, b, near, far } = await openStream(rig)
      const [writer, reader] = [record(near), record(far)]
      const sent = patternBytes(400_000, 23)
      near.send(sent)
      near.end()
      await rig.wait(a.close(), 'the endpoint to close')
      await rig.wait(
        Promise.all([closedOf(writer), closedOf(reader), isGone(b, a.id)]),
        'both stream ends and the connection to close',
        3000,
      )
      assert.equal(reader.received, sent.length)
      assert.equal(reader.ended, true)
    },
  },
  {
    name: 'close is idempotent and rejects what waits and what comes later',
    run: async (rig) => {
      const [a, b, gone] = [await rig.create(), await rig.create(), await rig.create()]
      const dead = addressOf(gone)
      await rig.wait(gone.close(), 'the endpoint to close')
      // These calls must still be pending when the endpoint closes, so start them in the same event-loop iteration as
      // `close`. After that iteration, some transports would already have rejected the unreachable address.
      const calls = [a.open(dead, ECHO), a.connect(addressOf(b)), a.connections.changed()]
      const cut = Promise.all(calls.map((call) => assertRejectsWith(rig, call, 'ERR_CLOSED')))
      await rig.wait(Promise.all([a.close(), a.close(), cut]), 'the endpoint to close')
      await rig.wait(a.close(), 'a repeated close() to resolve')
      await assertRejectsWith(rig, a.open(addressOf(b), ECHO), 'ERR_CLOSED')
      await assertRejectsWith(rig, a.connect(addressOf(b)), 'ERR_CLOSED')
      assert.equal(a.connections.value.size, 0)
    },
  },
  {
    name: 'endpoints of one process do not notice each other',
    run: async (rig) => {
      const [a, b] = [await rig.create(), await rig.create()]
      serveEcho(a)
      serveEcho(b)
      await rig.quiet(500)
      assert.notEqual(a.id, b.id)
      assert.equal(a.networkId, b.networkId)
      assert.deepEqual([a.connections.value.size, b.connections.value.size], [0, 0])
      await rig.wait(a.close(), 'the endpoint to close')
      const c = await rig.create()
      await assertEcho(rig, c, addressOf(b), 'untouched')
    },
  },
  {
    name: 'a connection serves both directions without another dial',
    run: async (rig) => {
      const [a, b] = [await rig.create(), await rig.create()]
      await rig.wait(a.connect(addressOf(b)), 'the connection to open')
      await rig.wait(isConnected(b, a.id), 'the accepting side to report the connection')
      serveEcho(a)
      await assertEcho(rig, b, a.id, 'backwards')
      assert.equal(await rig.wait(b.connect(plainAddressOf(a)), 'connect() to reuse the existing connection'), a.id)
      await rig.quiet(500)
      assert.deepEqual([a.connections.value.size, b.connections.value.size], [1, 1])
    },
  },
  {
    name: 'signatures are checked by the peer id',
    run: async (rig) => {
      const [a, b] = [await rig.create(), await rig.create()]
      const bytes = patternBytes(100, 5)
      const signature = a.sign(bytes)
      assert.equal(verify(a.id, bytes, signature), true)
      assert.equal(verify(b.id, bytes, signature), false)
      assert.equal(verify(a.id, patternBytes(100, 6), signature), false)
    },
  },
]

interface TenStreams {
  readonly a: Endpoint
  readonly b: Endpoint
  /** Recorders of the ten streams: first the ends at `a`, then the ends at `b`. */
  readonly recorders: readonly ReturnType<typeof record>[]
}

async function tenStreams(rig: Rig): Promise<TenStreams> {
  const [a, b] = [await rig.create(), await rig.create()]
  const pairs: [ByteStream, ByteStream][] = []
  for (let i = 0; i < 10; i++) pairs.push(await openBoth(rig, a, b, TALK))
  return { a, b, recorders: [...pairs.map(([near]) => record(near)), ...pairs.map(([, far]) => record(far))] }
}

async function assertAllReset(rig: Rig, recorders: TenStreams['recorders']): Promise<void> {
  await rig.wait(Promise.all(recorders.map(closedOf)), `${recorders.length} of ${recorders.length} streams to close`)
  for (const recorder of recorders) assert.ok(recorder.closed?.error instanceof Error, 'a stream of a lost connection ended cleanly')
}
