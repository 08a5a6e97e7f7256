import type { GossipSub } from '@libp2p/gossipsub'
import { expect, test } from 'vitest'
import { batchMessages } from '../../src/gossip/router.ts'

interface Rpc {
  readonly subscriptions: readonly string[]
  readonly messages: readonly { readonly data: Uint8Array }[]
  readonly control?: object
}

/** Creates a router that records its RPCs. The test decides when the event-loop iteration ends. */
function setUp(peers: readonly string[]) {
  const sent: unknown[][] = []
  const router = {
    streamsOutbound: new Map(peers.map((peer) => [peer, {}])),
    sendRpc: (peer: string, { messages, control }: Rpc): boolean => {
      sent.push([peer, messages.map(({ data }) => data.length), ...(control === undefined ? [] : [control])])
      return true
    },
  }
  const tasks: (() => void)[] = []
  batchMessages(router as unknown as GossipSub, (task) => void tasks.push(task))
  const say = (peer: string, length: number): boolean =>
    router.sendRpc(peer, { subscriptions: [], messages: [{ data: new Uint8Array(length) }] })
  const endTurn = (): void => tasks.splice(0).forEach((task) => task())
  return { router, sent, say, endTurn }
}

test('messages of one event-loop iteration go to each peer in one batch', () => {
  const { sent, say, endTurn } = setUp(['a', 'b'])
  for (const length of [1, 2, 3]) expect(say('a', length)).toBe(true)
  say('b', 4)
  expect(sent).toEqual([])
  endTurn()
  expect(sent).toEqual([['a', [1, 2, 3]], ['b', [4]]]) // prettier-ignore
  say('a', 5)
  endTurn()
  expect(sent.slice(2)).toEqual([['a', [5]]])
})

test('any other RPC flushes the batch, and sending to a peer without a stream fails', () => {
  const { router, sent, say, endTurn } = setUp(['a'])
  say('a', 1)
  const control = { graft: [] }
  router.sendRpc('a', { subscriptions: [], messages: [], control })
  expect(sent).toEqual([['a', [1]], ['a', [], control]]) // prettier-ignore
  expect(say('nobody', 1)).toBe(false)
  endTurn()
  expect(sent).toHaveLength(2)
})

test('batches stay far below the size limit of an RPC', () => {
  const { sent, say, endTurn } = setUp(['a'])
  for (let i = 0; i < 9; i++) say('a', 64 * 1024)
  for (let i = 0; i < 300; i++) say('a', 1)
  endTurn()
  expect(sent.map(([, bytes]) => (bytes as number[]).length)).toEqual([4, 4, 256, 45])
})
