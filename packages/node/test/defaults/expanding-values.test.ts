// @module-tag slow
import { expect, test } from 'vitest'
import {
  defineFunction,
  defineMap,
  definePubSub,
  defineStream,
  defineTopic,
  defineVec,
  defineWorkQueue,
  groupKey,
} from '../../src/index.ts'
import { inDeployment } from '../deployment.ts'

const MIB = 2 ** 20
const PAGE = 'x'.repeat(MIB)
const COPIES = 100

/** Returns a page that counts how often it is encoded, and a list that repeats it. */
function expanding() {
  const counted = { reads: 0 }
  const page = {
    get text() {
      counted.reads++
      return PAGE
    },
  }
  return { counted, page, pages: Array(COPIES).fill(page) }
}

/** Expects that each call fails with its code before it has encoded half of the pages. */
async function expectRefused(calls, code = 'ERR_TOO_LARGE') {
  for (const [name, call] of Object.entries(calls)) {
    const { counted, page, pages } = expanding()
    const error = await Promise.try(call, pages, page).then(
      () => undefined,
      (thrown) => thrown,
    )
    expect([name, error?.code]).toEqual([name, code])
    expect(counted.reads, name).toBeLessThan(COPIES / 2)
  }
}

test('a write refuses a value that expands before it has encoded all of it', () =>
  inDeployment(async ({ pods }) => {
    const { db } = [...pods].find(({ role }) => role === 'web')
    const codec = { encode: ({ text }) => Buffer.from(text), decode: (bytes) => ({ text: Buffer.from(bytes).toString() }) }
    const map = db.writer(defineMap('documents'))
    const topic = db.writer(defineTopic('changes'))
    const queue = db.writer(defineWorkQueue('prints'))
    await expectRefused({
      set: (pages) => map.set('a', pages),
      'a key': (pages) => map.set(pages, 1),
      insert: (pages) => map.insert('a', pages),
      extend: (pages) => map.extend(pages.entries()),
      update: (pages) => map.update('a', () => pages),
      'a Map with a codec': (pages) => db.writer(defineMap('coded', { value: codec })).extend(pages.entries()),
      'a Vec with a codec': (pages) => db.writer(defineVec('list', codec)).extend(pages),
      append: (pages) => topic.append(pages),
      add: (pages) => queue.add(pages),
      'sets in a transaction': (pages) => db.transaction((tx) => pages.forEach((page, i) => tx.in(map).set(i, page))),
      'appends in a transaction': (pages) => db.transaction((tx) => pages.forEach((page) => tx.in(topic).append(page))),
    })
    expect(map.size).toBe(0)

    await db.transaction((tx) => {
      for (let i = 0; i < 30; i++) {
        tx.in(map).set('overwritten', PAGE)
        tx.in(map).set(i, PAGE)
        tx.in(map).delete(i)
      }
    })
    expect([...map.keys()]).toEqual(['overwritten'])
  }))

test('streams, functions and groups refuse a value that expands before they have encoded all of it', () =>
  inDeployment(async ({ replicas: [{ network }, { network: other }] }) => {
    const Echo = defineFunction('echo')
    let result
    other.functions.serve(Echo, () => result)
    const echo = network.functions.caller(Echo)
    const machine = { name: 'sink', apply() {}, query: (text) => text.length, snapshot: () => 0, install() {} }
    const group = network.groups.join({ key: groupKey('sink'), machine, replicas: 1 })
    await expectRefused({
      send: (pages) => network.streams.produce(defineStream('pages')).send(pages),
      publish: (pages) => network.streams.pubSub(definePubSub('bus')).publish('pages', pages),
      call: (pages) => echo.call(pages),
      execute: (pages) => group.execute(pages),
    })
    const answer = (pages) => {
      result = pages
      return echo.call(0)
    }
    await expectRefused({ answer }, 'ERR_HANDLER_FAILED')

    const { pages } = expanding()
    const error = await group.execute(pages).catch((thrown) => thrown)
    expect(error.commands[0] === pages).toBe(true)
    // A member's own query is not sent, so it has no limit.
    expect((await group.query(PAGE.repeat(30))).result).toBe(30 * MIB)
  }))
