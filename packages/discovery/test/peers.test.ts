import { simWorld } from '@mosaik/core/testing'
import { expect, test } from 'vitest'
import { PeerContext, createPeerRoster } from '../src/index.ts'
import { author } from './builders.ts'
import { closeAll, converged, simNetwork, simNode } from './helpers.ts'
import type { Node } from './helpers.ts'

test('a follower is told of each peer, change and departure once', async () => {
  await using world = simWorld({ seed: 'follower' })
  const { discovery } = await simNode(world)
  const told: string[] = []
  const roster = createPeerRoster(discovery, {
    onEntry: (peerId, entry, before) => told.push(`${before === undefined ? 'new' : entry === undefined ? 'gone' : 'changed'} ${peerId}`),
    onOwnEntry: (entry, before) => entry.tags === before.tags || told.push(`own ${before.tags.size} ${entry.tags.size}`), // ignores renewals
    onConnected: (peerId) => told.push(`connected ${peerId}`),
  })
  const end = new AbortController()
  const following = roster.follow(end.signal)
  const news = async (): Promise<string[]> => {
    await world.run('3s')
    return [...new Set(told.splice(0))].toSorted()
  }
  expect(await news()).toEqual([])

  const peer = await simNode(world, { bootstrap: discovery.endpoint.addresses[0] as string })
  expect(await news()).toEqual(expect.arrayContaining([`connected ${peer.id}`, `new ${peer.id}`]))
  expect(Array.from(roster.entries, ({ peerId }) => peerId)).toEqual([peer.id])
  peer.discovery.addTags('one')
  expect(await news()).toEqual([`changed ${peer.id}`])
  discovery.addTags('one')
  expect(await news()).toEqual(['own 0 1'])
  await world.run(peer.discovery.close())
  expect(await news()).toEqual([`gone ${peer.id}`])
  expect([...roster.entries]).toEqual([])

  end.abort()
  await expect(following).rejects.toThrow()
  await world.run(discovery.close())
})

test('callers share a sync, which has a timeout and a concurrency limit', async () => {
  await using world = simWorld({ seed: 'syncs' })
  const nodes = await simNetwork(world, 2)
  const [a, b] = nodes as [Node, Node]
  await converged(world, nodes)
  const context = new PeerContext(a.discovery, 'mosaik:test', 2000)
  const sync = context.sync(b.id)
  expect(context.sync(b.id)).toBe(sync)
  expect(await world.run(sync)).toBe(true)

  world.partition(a.endpoint)
  const running = [context.sync(b.id)]
  while (running.length < 16) running.push(context.sync(author().id))
  const before = world.now
  expect(await world.run(context.sync(author().id))).toBe(false)
  expect(world.now).toBe(before)
  expect(await world.run(running[0] as Promise<boolean>)).toBe(false)
  expect(world.now - before).toBeCloseTo(2000)
  world.heal()
  await world.run(Promise.all(running))
  expect(await world.run(context.sync(b.id))).toBe(true)
  await closeAll(world, nodes)
})
