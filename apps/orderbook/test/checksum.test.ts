import { expect, it } from 'vitest'
import { createOrderBook } from '../src/market/order-book.ts'
import { SkipCheck } from '../src/roles/skip-check.ts'

const order = (sequence, changes) => ({
  type: 'order',
  trader: 'ann',
  sequence,
  pair: 'A/B',
  side: 'buy',
  price: 10,
  quantity: 1,
  ...changes,
})
const cancel = (sequence, target) => ({ type: 'cancel', trader: 'ann', sequence, order: target })
const SENT = [order(1), order(2), cancel(3, 1)]

/** Returns a book that has executed each instruction under the given rules. */
function bookAfter(...rules) {
  const book = createOrderBook()
  for (const [i, rulesVersion] of rules.entries()) book.apply([SENT[i]], { rulesVersion })
  return book
}

function restored(book) {
  const other = createOrderBook()
  const receiver = other.receiver()
  receiver.add([...book.source().items()])
  receiver.commit()
  return other
}

/** Returns the number of instructions that could not be compared, or the code of the error. */
function verdictOn(book, instructions) {
  const check = new SkipCheck()
  check.learn({ trader: 'ann', ...book.read({ type: 'standing', trader: 'ann' }), checksum: book.checksumOf('ann') })
  for (const instruction of instructions) check.skip(instruction)
  try {
    check.assertComplete()
    return check.unchecked
  } catch (error) {
    return error.code
  }
}

it('a change of any field is noticed', () => {
  const changed = [{ pair: 'A/C' }, { side: 'sell' }, { price: 11 }, { quantity: 2 }].map((changes) => SENT.with(0, order(1, changes)))
  for (const other of [...changed, SENT.with(2, cancel(3, 2))]) expect(verdictOn(bookAfter(0, 0, 0), other)).toBe('ERR_OTHER_ORDERS')
})

it.each([
  [[1, 1, 1], 3, 3],
  [[1, 2, 2], 1, 'ERR_OTHER_ORDERS'],
  [[2, 2, 2], 0, 'ERR_OTHER_ORDERS'],
])('after instructions under the rules %j, a snapshot leaves %d of them unchecked', (rules, unchecked, onChange) => {
  const book = bookAfter(...rules)
  expect([verdictOn(book, SENT), verdictOn(restored(book), SENT)]).toEqual([0, unchecked])
  expect(verdictOn(restored(book), SENT.with(1, order(2, { price: 11 })))).toBe(onChange)
})

it('a matcher that began with a snapshot saves the same checksums as one that has executed everything', () => {
  const books = [bookAfter(1, 2), restored(bookAfter(1, 2))]
  for (const book of books) book.apply([SENT[2]], { rulesVersion: 2 })
  expect([...books[0].source().items()]).toEqual([...books[1].source().items()])
})
