import { format } from 'node:util'
import { silentLogger } from '@mosaik/core'
import { timeSlice } from '@mosaik/core/internal'
import { defineMap } from '@mosaik/node'
import { expect, it, vi } from 'vitest'
import { stage } from './support.ts'

const Prices = defineMap('prices')

async function watched(scene) {
  const warnings = []
  const node = await scene.node({
    logger: { ...silentLogger, warn: (...words) => warnings.push(format(...words)), forComponent: undefined },
  })
  return { node, warnings }
}

it('a read before the database has caught up throws, and logs nothing', () =>
  stage(1, async (scene) => {
    const { node, warnings } = await watched(scene)
    const prices = node.database('shop').writer(Prices)
    expect(() => prices.size).toThrow(expect.objectContaining({ code: 'ERR_OFFLINE', message: expect.stringContaining('network.ready()') }))
    await node.ready()
    expect([prices.size, warnings]).toEqual([0, []])
  }))

it("a read after the first write does not warn, even if the program's other work uses up the time slices", () =>
  stage(1, async (scene) => {
    const { node, warnings } = await watched(scene)
    const slices = Object.getPrototypeOf(timeSlice(scene.world.clock))
    using _isOver = vi.spyOn(slices, 'isOver', 'get').mockReturnValue(true)
    using _next = vi.spyOn(slices, 'next').mockImplementation(() => scene.pass(10))
    const prices = node.database('shop').writer(Prices)
    await prices.set('tea', 5)
    expect([prices.get('tea'), warnings]).toEqual([5, []])
  }))

it('a new reader that has reached a version reads without a warning', () =>
  stage(1, async (scene) => {
    const { version } = await (await scene.node()).database('shop').writer(Prices).set('tea', 5)
    const { node, warnings } = await watched(scene)
    const prices = node.database('shop').reader(Prices)
    await prices.when.reaches(version)
    expect([prices.get('tea'), warnings]).toEqual([5, []])
  }))
