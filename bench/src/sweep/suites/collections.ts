import { defineCell, defineLocks, definePriorityQueue, defineSet, defineTopic, defineVec } from '@mosaik/node'
import { CALLS, fill, key, type Order, order, pick, times } from '../inputs.ts'
import type { Rig } from '../rig.ts'
import type { Sheet, Suite } from '../sheet.ts'
import { count, inFlight, reached } from '../work.ts'

export const COLLECTION_SUITES: readonly Suite[] = [
  { name: 'set', n: 10_000, of: 'elements', run: sets },
  { name: 'vec', n: 4_000, of: 'elements', run: vecs },
  { name: 'priority queue', n: 4_000, of: 'entries', run: priorityQueues },
  { name: 'other kinds on a client', n: 2_000, of: 'entries of each kind', run: onClient },
]

async function sets(sheet: Sheet, rig: Rig, n: number): Promise<void> {
  const { db } = await rig.replica()
  const large = db.writer(defineSet<string>('members'))
  const ten = db.writer(defineSet<string>('few'))
  const plainLarge = new Set(times(n, key))
  const plainTen = new Set(times(10, (i) => key(7 * i)))
  await sheet.once('extend, per element', n, () => fill(n, key, (keys) => large.extend(keys)))
  await ten.extend(plainTen)
  await sheet.each('has', (i) => large.has(key(pick(i, n))), ['Set', (i) => plainLarge.has(key(pick(i, n)))])
  await sheet.eachOf('values (scans)', n, () => count(large))
  for (const method of ['intersection', 'isSupersetOf'] as const)
    await sheet.each(`large.${method}(ten)`, () => large[method](plainTen), ['Set', () => plainLarge[method](plainTen)])
  for (const method of ['intersection', 'difference', 'isSubsetOf', 'isDisjointFrom'] as const)
    await sheet.each(`ten.${method}(large)`, () => ten[method](large), ['Set', () => plainTen[method](plainLarge)])
  await sheet.eachOf('union (scans)', n, () => large.union(plainTen), ['Set', () => plainLarge.union(plainTen)])
  await sheet.calls('insert', CALLS, (i) => large.insert(key(n + i)), { redis: (i) => ['SADD', 'set', key(n + i)] })
  await sheet.calls('remove', CALLS, (i) => large.remove(key(pick(i, n))), { redis: (i) => ['SREM', 'set', key(n + i)] })
  await sheet.once('clear (scans)', n, () => large.clear())
}

async function vecs(sheet: Sheet, rig: Rig, n: number): Promise<void> {
  const { db } = await rig.replica()
  const vec = db.writer(defineVec<Order>('history'))
  const text = JSON.stringify(order(1))
  await sheet.once('extend, per element', n, () => fill(n, order, (orders) => vec.extend(orders)))
  await sheet.each('get', (i) => vec.get(pick(i, n)), ['JSON.parse', () => JSON.parse(text)])
  await sheet.each('slice of 20', (i) => vec.slice(pick(i, n - 20), pick(i, n - 20) + 20))
  await sheet.eachOf('indexOf (scans)', n, () => vec.indexOf(order(n - 1)))
  await sheet.eachOf('iteration (scans)', n, () => count(vec))
  await sheet.eachOf('snapshot().length (scans)', n, () => vec.snapshot().length)
  await sheet.calls('pushBack', CALLS, (i) => vec.pushBack(order(i)), { redis: (i) => ['RPUSH', 'list', order(i)] })
  await sheet.calls('pushFront', CALLS, (i) => vec.pushFront(order(i)), { redis: (i) => ['LPUSH', 'list', order(i)] })
  await sheet.calls('insert', CALLS, (i) => vec.insert(pick(i, n), order(i)))
  await sheet.calls('set', CALLS, (i) => vec.set(pick(i, n), order(i)))
  await sheet.calls('swap', CALLS, (i) => vec.swap(i, pick(i, n)))
  await sheet.calls('remove', CALLS, (i) => vec.remove(pick(i, n)))
  await sheet.calls('popFront', CALLS, () => vec.popFront(), { redis: () => ['LPOP', 'list'] })
  await sheet.calls('pushFront and truncate', 500, async (i) => {
    await vec.pushFront(order(i))
    await vec.truncate(n)
  })
  await sheet.once('clear (scans)', n, () => vec.clear())
}

async function priorityQueues(sheet: Sheet, rig: Rig, n: number): Promise<void> {
  const { db } = await rig.replica()
  const queue = db.writer(definePriorityQueue<number, string, Order>('scores'))
  const best = db.writer(definePriorityQueue<number, string, number>('best', undefined, { capacity: n / 2 }))
  const anyKey = (i: number): string => key(pick(i, n))
  const withOrder = (i: number): [number, string, Order] => [pick(i, n), key(i), order(i)]
  const withNumber = (i: number): [number, string, number] => [pick(i, n), key(i), i]
  await sheet.once('extend, per entry', n, () => fill(n, withOrder, (entries) => queue.extend(entries)))
  await sheet.once('extend beyond the capacity, per entry', n, () => fill(n, withNumber, (entries) => best.extend(entries)))
  await sheet.each('get', (i) => queue.get(anyKey(i)))
  await sheet.each('max', () => queue.max())
  await sheet.each('top ten', () => count(Iterator.from(queue.descending()).take(10)))
  await sheet.eachOf('ascending (scans)', n, () => count(queue.ascending()))
  await sheet.calls('insert', CALLS, (i) => queue.insert(i, key(n + i), order(i)), { redis: (i) => ['ZADD', 'scores', i, order(i)] })
  await sheet.calls('updatePriority', CALLS, (i) => queue.updatePriority(anyKey(i), i / 3), {
    redis: (i) => ['ZADD', 'scores', i / 3, order(i)],
  })
  await sheet.calls('updateValue', CALLS, (i) => queue.updateValue(anyKey(i), order(i)))
  await sheet.calls('popMax', CALLS, () => queue.popMax())
  await sheet.calls('removeRange of ten', 100, (i) => queue.removeRange({ from: 1_000 + 10 * i, to: 1_010 + 10 * i }))
  await sheet.calls('remove', CALLS, (i) => queue.remove(key(i)))
  await sheet.once('clear (scans)', n, () => queue.clear())
}

async function onClient(sheet: Sheet, rig: Rig, n: number): Promise<void> {
  const { network } = await rig.replica({ dataDir: rig.directory() })
  const db = (await rig.client(network)).database('shop')
  const set = db.writer(defineSet<string>('set'))
  const vec = db.writer(defineVec<Order>('vec'))
  const queue = db.writer(definePriorityQueue<number, string, Order>('queue'))
  const cell = db.writer(defineCell<Order>('cell'))
  const topic = db.writer(defineTopic<Order>('topic'))
  const locks = db.writer(defineLocks('locks'))
  await db.ready()
  const writeEach = (indexes: number[]): Promise<unknown> =>
    Promise.all([
      set.extend(indexes.map(key)),
      vec.extend(indexes.map(order)),
      queue.extend(indexes.map((i) => [i, key(i), order(i)] as const)),
      ...indexes.map((i) => topic.append(order(i))),
    ])
  await fill(n, (i) => i, writeEach)
  await inFlight(n / 4, (i) => locks.acquire(key(i)))

  await sheet.calls('Set insert', CALLS, (i) => set.insert(key(n + i)))
  await sheet.calls('Set remove', CALLS, (i) => set.remove(key(pick(i, n))))
  await sheet.calls('Vec pushBack', CALLS, (i) => vec.pushBack(order(i)))
  await sheet.calls('Vec remove', CALLS, (i) => vec.remove(pick(i, n)))
  await sheet.calls('PriorityQueue insert', CALLS, (i) => queue.insert(i, key(n + i), order(i)))
  await sheet.calls('PriorityQueue popMin', CALLS, () => queue.popMin())
  await sheet.calls('Cell write', CALLS, (i) => cell.write(order(i)))
  await sheet.calls('Cell compareExchange', CALLS, (i) => cell.compareExchange(order(i - 1), order(i)))
  await sheet.calls('Topic append', CALLS, (i) => topic.append(order(i)))
  await sheet.calls('Locks acquire and release', CALLS, async (i) => (await locks.acquire(`other ${i}`)).release())
  await sheet.once('Topic consume (scans)', n + CALLS, async () => {
    let seen = 0
    topic.consume('one', () => void seen++)
    await reached(() => seen === n + CALLS)
  })
}
