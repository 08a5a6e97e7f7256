import { expectTypeOf } from 'vitest'
import { type Database, defineMap, defineTopic, defineVec, defineWorkQueue } from '../../src/index.ts'

declare const db: Database
const Stock = defineMap<string, number>('stock')
const [stock, names] = [db.writer(Stock), db.writer(defineMap<number, string>('names'))]
const [mails, events] = [db.writer(defineWorkQueue<{ to: string }, number>('mails')), db.writer(defineTopic<boolean>('events'))]

mails.work(async (job) => {
  const { result } = await db.transaction((tx) => {
    tx.in(stock).increment('tea')
    tx.in(events).append(true)
    tx.complete(job, 1)
    expectTypeOf(tx.in(mails).add({ to: 'ann' })).toEqualTypeOf<string>()
    // @ts-expect-error the values are no numbers
    tx.in(names).increment(1)
    // @ts-expect-error a reader cannot write
    tx.in(db.reader(Stock)).insert('tea', 1)
    // @ts-expect-error the data has another type
    tx.in(mails).add('ann')
    // @ts-expect-error the result has another type
    tx.complete(job, 'sent')
    // @ts-expect-error a Vec cannot take part
    tx.in(db.writer(defineVec<number>('vec')))
    return tx.in(stock).get('tea')
  })
  expectTypeOf(result).toEqualTypeOf<number | undefined>()
  return 1
})

// @ts-expect-error the body must be synchronous
void db.transaction(async () => {})
