// @module-tag slow
import { channel, tracingChannel } from 'node:diagnostics_channel'
import { LibsqlDialect } from '@libsql/kysely-libsql'
import { defineMap, defineWorkQueue } from '@mosaik/node'
import { openSql } from '@mosaik/sqlite'
import { drizzle } from 'drizzle-orm/libsql'
import { integer, sqliteTable } from 'drizzle-orm/sqlite-core'
import { Kysely } from 'kysely'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { z } from 'zod'
import { key } from '../../../sqlite/test/sql/pods.ts'
import { openOutbox } from '../../src/outbox.ts'
import { column, dbOf, effectsIn, inShop, Mails, outboxOf, record, statesIn } from './shop.ts'

const orders = sqliteTable('orders', { n: integer() })
const effects = sqliteTable('effects', { n: integer() })
const Small = defineWorkQueue('mails', { data: z.object({ n: z.number().max(10) }) })
const insert = (data) => ["INSERT INTO mosaik_jobs (queue, data) VALUES ('mails', ?)", [data]]
const gauge = ({ network }, name) =>
  Number(new RegExp(`^mosaik_outbox_${name}\\{.*queue="mails".* (\\S+)$`, 'm').exec(network.metrics.text())?.[1])

describe('adding', () => {
  it('keeps a delay a duration in the queue, and a date a date', () =>
    inShop(async ({ pod, other, replica, sql, wait, world }) => {
      const mails = await outboxOf(pod)
      const started = []
      mails.work(({ data }) => void started.push(data.n))
      await sql.batch([mails.toAdd({ n: 1 }, { delay: '30s' }), mails.toAdd({ n: 2 }, { at: world.clock.now() + 30_000 })])
      await wait(2_000)
      for (const { network } of [replica, pod, other]) world.stepClock(network, 40_000)
      await wait(3_000)
      expect(started).toEqual([2])
    }))

  it('adds a job exactly if its transaction commits, through openSql, Drizzle and Kysely', () =>
    inShop(async ({ pod, sql, wait }) => {
      const mails = await outboxOf(pod)
      const orm = drizzle({ client: sql })
      const kysely = new Kysely({ dialect: new LibsqlDialect({ client: sql }) })
      const completions = [
        (job) =>
          orm.transaction((tx) =>
            tx
              .insert(effects)
              .values(job.data)
              .then(() => tx.run(mails.toComplete(job))),
          ),
        (job) => orm.batch([orm.insert(effects).values(job.data), orm.run(mails.toComplete(job))]),
        (job) =>
          kysely.transaction().execute(async (tx) => {
            await tx.insertInto('effects').values(job.data).execute()
            await tx.executeQuery(mails.toComplete(job))
          }),
      ]
      const errors = []
      mails.work(async (job) => {
        await completions[job.data.n % 3](job)
        await completions[job.data.n % 3](job).catch((error) => {
          errors.push((error.cause ?? error).message)
          throw error
        })
      })
      await wait(100)
      await sql.batch(['INSERT INTO orders VALUES (1)', mails.toAdd({ n: 1 })])
      await expect(sql.batch([mails.toAdd({ n: -1 }), 'INSERT INTO orders VALUES (1)'])).rejects.toThrow('UNIQUE')
      await orm.transaction(async (tx) => {
        await tx.run(mails.toAdd({ n: 2 }))
        await expect(tx.transaction((inner) => inner.run(mails.toAdd({ n: -2 })).then(() => inner.rollback()))).rejects.toThrow('Rollback')
      })
      await orm.batch([orm.insert(orders).values({ n: 3 }), orm.run(mails.toAdd({ n: 3 }))])
      const undone = kysely
        .transaction()
        .execute((tx) => tx.executeQuery(mails.toAdd({ n: -4 })).then(() => Promise.reject(new Error('undo'))))
      await expect(undone).rejects.toThrow('undo')
      await sql.execute(mails.toAdd({ n: 4 }))
      await wait(500)
      await kysely.transaction().execute((tx) => tx.executeQuery(mails.toAdd({ n: 5 })))
      await wait(500)
      expect(await effectsIn(sql)).toEqual([1, 2, 3, 4, 5])
      expect(errors).toEqual(Array(5).fill(expect.stringContaining('the job has been completed or removed')))
      expect(await dbOf(pod).writer(Mails, { copy: false }).fetchCounts()).toMatchObject({ completed: 5, delayed: 0 })
    }))

  it('names the mistakes of a caller', () =>
    inShop(async ({ pod, sql }) => {
      const mails = await outboxOf(pod, Small)
      await expect(Promise.resolve(mails.toAdd({ n: 1 }))).rejects.toThrow('only a statement')
      expect(() => mails.toAdd({ n: 11 })).toThrow(expect.objectContaining({ code: 'ERR_INVALID_DATUM' }))
      expect(() => mails.toAdd({ n: 1 }, { attempts: 0 })).toThrow('attempts')
      expect(() => mails.toAdd({ n: 1 }, { id: 'a' })).toThrow('UNIQUE')
      expect(() => mails.toComplete({ id: 'a' })).toThrow("outbox's work()")
      await expect(openOutbox(drizzle({ client: sql }), dbOf(pod), Mails)).rejects.toThrow('not the result of openSql')
      await expect(openOutbox(sql, pod.network.collections, Mails)).rejects.toThrow('not a database')
      await expect(openOutbox(sql, dbOf(pod), defineMap('prices'))).rejects.toThrow('not a WorkQueue')
      await expect(sql.execute(insert('{ n: 1'))).rejects.toThrow('must be JSON')
    }))

  it('takes the largest and the deepest jobs', () =>
    inShop(async ({ pod, sql, wait }) => {
      const mails = await outboxOf(pod)
      const nested = (depth) => (depth === 0 ? 0 : [nested(depth - 1)])
      expect(() => mails.toAdd(new Uint8Array(2 ** 20))).toThrow('the limit is 1048576')
      expect(() => mails.toAdd(nested(22))).toThrow(expect.objectContaining({ code: 'ERR_INVALID_DATUM' }))
      await sql.batch([mails.toAdd(nested(20)), ...[1, 2, 3, 4, 5].map(() => mails.toAdd(new Uint8Array(1_000_000)))])
      await wait(2_000)
      expect(await dbOf(pod).writer(Mails, { copy: false }).fetchCounts()).toMatchObject({ waiting: 6 })
    }))

  it('applies the codecs and the options, and carries the trace to another node', () =>
    inShop(async ({ pod, other, sql, wait, kill, world }) => {
      const codec = { encode: ({ href }) => Buffer.from(href), decode: (bytes) => new URL(Buffer.from(bytes).toString()) }
      const Links = defineWorkQueue('links', { data: codec, result: codec })
      const onAdd = ({ metadata }) => (metadata.traceparent = 'of the caller')
      const traces = []
      const onRun = { start: ({ metadata }) => traces.push(metadata) }
      channel('mosaik.jobs.add').subscribe(onAdd)
      tracingChannel('mosaik.jobs.run').subscribe(onRun)
      onTestFinished(() => tracingChannel('mosaik.jobs.run').unsubscribe(onRun))
      const adding = await outboxOf(pod, Links)
      const statement = adding.toAdd(new URL('https://example.com/a'), { delay: '20s', attempts: 2, backoff: { initial: '9s', jitter: 0 } })
      channel('mosaik.jobs.add').unsubscribe(onAdd)
      const begun = world.now
      await sql.execute(statement)
      kill(pod)
      const links = await outboxOf(other, Links)
      const starts = []
      links.work(async (job) => {
        starts.push(Math.round((world.now - begun) / 1_000))
        if (job.attempt === 1) throw new Error('not yet')
        await other.sql.execute(links.toComplete(job, new URL('b', job.data)))
        throw new Error('after the commit')
      })
      await wait(32_000)
      expect(starts).toEqual([20, 29])
      expect(traces).toEqual(Array(2).fill({ traceparent: 'of the caller' }))
      const queue = dbOf(other).writer(Links)
      await queue.when.online()
      expect(Array.from(queue.jobs(), ({ result }) => result.href)).toEqual(['https://example.com/b'])
    }))

  it("takes a trigger's job within 5 s, and at once if the SQL leader has the outbox open", () =>
    inShop(async ({ pod, replica, sql, wait }) => {
      const { started } = record(sql, await outboxOf(pod))
      await sql.execute(
        "CREATE TRIGGER mail AFTER INSERT ON orders BEGIN INSERT INTO mosaik_jobs (queue, data) VALUES ('mails', json_object('n', new.n)); END",
      )
      await sql.execute('INSERT INTO orders VALUES (1)')
      await wait(5_100)
      expect(started).toEqual([1])
      await outboxOf(replica)
      await wait(1_000)
      await sql.execute('INSERT INTO orders VALUES (2)')
      await wait(50)
      expect(started).toEqual([1, 2])
    }))

  it("gives a handler the exact integers of a trigger's row, or rejects the row", () =>
    inShop(async ({ pod, sql, wait }) => {
      const seen = []
      const mails = await outboxOf(pod)
      mails.work(({ data }) => void seen.push(data))
      await outboxOf(pod, defineWorkQueue('numbers', { data: z.object({ n: z.number() }) }))
      await sql.execute(`INSERT INTO mosaik_jobs (queue, data) VALUES ('mails', 9223372036854775807),
        ('mails', json_array(9007199254740991, 9007199254740992, json_object('n', -9223372036854775807), 1e300, '9007199254740993')),
        ('numbers', json_object('n', 9007199254740993))`)
      await wait(6_000)
      expect(seen).toEqual([2n ** 63n - 1n, [2 ** 53 - 1, 2n ** 53n, { n: 1n - 2n ** 63n }, 1e300, '9007199254740993']])
      expect(await column(sql, "SELECT error FROM mosaik_jobs WHERE state = 'rejected'")).toEqual([expect.stringContaining('bigint')])
    }))

  it('starts the job of a dead adder within 5.2 s', () =>
    inShop(async ({ pod, other, wait, kill }) => {
      const mails = await outboxOf(pod)
      await wait(1_000)
      const { started } = record(other.sql, await outboxOf(other))
      await wait(30)
      await pod.sql.execute(mails.toAdd({ n: 1 }))
      kill(pod)
      await wait(4_000)
      expect(started).toEqual([])
      await wait(1_200)
      expect(started).toEqual([1])
    }))

  it('lets one of several busy nodes hand the rows over, and the others take over when it stops', () =>
    inShop(async ({ pod, other, wait }) => {
      const pods = [pod, other]
      const outboxes = await Promise.all(pods.map((each) => outboxOf(each)))
      await wait(1_000)
      const handOvers = pods.map((each) => vi.spyOn(dbOf(each), 'transaction'))
      for (let n = 0; n < 100; n++) await Promise.all(pods.map((each, i) => each.sql.execute(outboxes[i].toAdd({ n }))))
      const counts = handOvers.map(({ mock }) => mock.calls.length)
      expect(Math.min(...counts)).toBeLessThan(Math.max(...counts) / 5)

      const idle = counts.indexOf(Math.min(...counts))
      await pods[idle].sql.execute(outboxes[idle].toAdd({ n: -1 }))
      await wait(200)
      expect(await dbOf(pod).writer(Mails, { copy: false }).fetchCounts()).toMatchObject({ waiting: 201 })
    }))

  it('hands the last job over before it closes', () =>
    inShop(async ({ pod, other, sql }) => {
      const mails = await outboxOf(pod)
      await sql.execute(mails.toAdd({ n: 1 }))
      await pod.network.close()
      expect(await dbOf(other).writer(Mails, { copy: false }).fetchCounts()).toMatchObject({ waiting: 1 })
    }))

  it('keeps the order through a full queue, and shows the backlog', () =>
    inShop(async ({ pod, sql, wait, logged }) => {
      const mails = await outboxOf(pod, defineWorkQueue('mails', {}, { capacity: 10 }))
      const all = Array.from({ length: 300 }, (_, n) => n)
      await sql.batch(all.map((n) => mails.toAdd({ n }, { key: 'one' })))
      await wait(40_000)
      expect(logged).toContainEqual(expect.stringMatching(/290 jobs that the queue has not taken.*capacity of 10/))
      expect(gauge(pod, 'waiting')).toBe(290)
      expect(gauge(pod, 'wait_seconds')).toBeGreaterThan(30)
      const { started } = record(sql, mails)
      await wait(30_000)
      expect(started).toEqual(all)
      expect(await statesIn(sql)).toEqual(['done'])
      expect(gauge(pod, 'waiting')).toBe(0)
    }))

  it('passes rows that do not fit, and runs them once they do', () =>
    inShop(async ({ pod, other, sql, wait, logged }) => {
      const mails = await outboxOf(pod, Small)
      record(sql, mails)
      const late = ["INSERT INTO mosaik_jobs (queue, data, at) VALUES ('mails', '{\"n\":4}', 9223372036854775807)", []]
      await sql.batch([insert('{"n":20}'), insert('{"n":30}'), insert(new Uint8Array([255])), insert(null), late, mails.toAdd({ n: 3 })])
      await wait(6_000)
      expect(await effectsIn(sql)).toEqual([3])
      expect(gauge(pod, 'rejected')).toBe(5)
      expect(logged).toContainEqual(expect.stringContaining('5 jobs that are not valid for'))
      await sql.batch(['UPDATE mosaik_jobs SET data = \'{"n":5}\' WHERE seq = 2', 'DELETE FROM mosaik_jobs WHERE seq IN (3, 4, 5)'])
      await wait(6_000)
      expect(await effectsIn(sql)).toEqual([3, 5])
      await pod.network.close()
      record(other.sql, await outboxOf(other))
      await wait(12_000)
      expect(await effectsIn(other.sql)).toEqual([3, 5, 20])
      expect(await statesIn(other.sql)).toEqual(['done'])
    }))

  it('hands over what another release has added with a wider schema, as add would', () =>
    inShop(async ({ pod, other, replica, wait, logged }) => {
      await outboxOf(replica, Small)
      const closed = await outboxOf(pod)
      await closed.close()
      await pod.sql.batch([20, 1, 30].map((n) => closed.toAdd({ n }, { key: 'one' })))
      await wait(6_000)
      const { started } = record(other.sql, await outboxOf(other))
      await wait(6_000)
      expect(started).toEqual([20, 1, 30])
      expect(logged).not.toContainEqual(expect.stringContaining('are not valid for'))
    }))

  it('warns of rows for a queue that no outbox takes', () =>
    inShop(async ({ pod, sql, wait, logged }) => {
      await outboxOf(pod)
      const later = await outboxOf(pod, defineWorkQueue('later'))
      await sql.batch([later.toAdd({ n: 1 }, { delay: '1h' }), "INSERT INTO mosaik_jobs (queue, data) VALUES ('mials', '1')"])
      await wait(36_000)
      expect(new Set(logged.flatMap((line) => /rows for the queue \W*(\w+)/.exec(line)?.[1] ?? []))).toEqual(new Set(['mials']))
    }))

  it('keeps two versions of a queue apart, with any intMode', () =>
    inShop(async ({ add, wait }) => {
      const pod = await add('z')
      await pod.sql[Symbol.asyncDispose]()
      pod.sql = openSql(pod.network, { key, intMode: 'string' })
      const first = await outboxOf(pod)
      const second = await outboxOf(pod, defineWorkQueue('mails', {}, { version: 2 }))
      const workers = [record(pod.sql, first), record(pod.sql, second)]
      await pod.sql.batch([first.toAdd({ n: 1 }, { attempts: 2 }), second.toAdd({ n: 2 })])
      await wait(1_000)
      expect(workers.map(({ started }) => started)).toEqual([[1], [2]])
    }))
})

describe('completing', () => {
  for (const source of ['toAdd', 'add'])
    it(`keeps a stale attempt from writing after the row of ${source} has gone`, () =>
      inShop(async ({ pod, sql, wait }) => {
        const mails = await outboxOf(pod)
        const outcomes = []
        const handle = async (job) => {
          if (job.attempt === 1 && job.data.n === 1) await wait(60_000)
          const writing = sql.batch([['INSERT INTO effects VALUES (?)', [job.data.n]], mails.toComplete(job)])
          outcomes.push(await writing.then(() => job.data.n).catch(({ code }) => code))
        }
        mails.work(handle, { timeout: '1s' })
        await (source === 'add' ? dbOf(pod).writer(Mails).add({ n: 1 }) : sql.execute(mails.toAdd({ n: 1 })))
        await wait(10_000)
        await sql.execute(mails.toAdd({ n: 2 }))
        await wait(20_000)
        expect(await statesIn(sql)).toEqual(['done'])
        await wait(40_000)
        expect(outcomes).toEqual([1, 2, 'SQLITE_CONSTRAINT'])
        expect(await effectsIn(sql)).toEqual([1, 2])
      }))

  for (const way of ['openSql', 'a savepoint', 'Drizzle', 'a nested transaction of Drizzle', 'Kysely'])
    it.each([undefined, '0.13'])(
      `ends the transaction of a handler that catches the error of toComplete, in ${way} (compatibleWith: %s)`,
      (compatibleWith) =>
        inShop(
          async ({ pod, sql, wait }) => {
            const mails = await outboxOf(pod)
            const orm = drizzle({ client: sql })
            const kysely = new Kysely({ dialect: new LibsqlDialect({ client: sql }) })
            const codes = []
            const note = (error) => void codes.push((error.cause ?? error).code)
            const ways = {
              openSql: async (completion) => {
                using tx = await sql.transaction()
                await tx.execute('INSERT INTO effects VALUES (1)')
                await tx.execute(completion).catch(note)
                await tx.execute('INSERT INTO effects VALUES (2)').catch(note)
                await tx.commit()
              },
              'a savepoint': async (completion) => {
                using tx = await sql.transaction()
                await tx.batch(['INSERT INTO effects VALUES (1)', 'SAVEPOINT completion'])
                await tx.execute(completion).catch(async (error) => {
                  note(error)
                  await tx.execute('ROLLBACK TO completion').catch(() => {})
                })
                await tx.execute('INSERT INTO effects VALUES (2)').catch(note)
                await tx.commit()
              },
              Drizzle: (completion) =>
                orm.transaction(async (tx) => {
                  await tx.insert(effects).values({ n: 1 })
                  await tx.run(completion).catch(note)
                  await tx.insert(effects).values({ n: 2 }).catch(note)
                }),
              'a nested transaction of Drizzle': (completion) =>
                orm.transaction(async (tx) => {
                  await tx.insert(effects).values({ n: 1 })
                  await tx.transaction((inner) => inner.run(completion).catch(note)).catch(() => {})
                  await tx.insert(effects).values({ n: 2 }).catch(note)
                }),
              Kysely: (completion) =>
                kysely.transaction().execute(async (tx) => {
                  await tx.insertInto('effects').values({ n: 1 }).execute()
                  await tx.executeQuery(completion).catch(note)
                  await tx.insertInto('effects').values({ n: 2 }).execute().catch(note)
                }),
            }
            mails.work(async (job) => {
              await ways[way](mails.toComplete(job))
              await ways[way](mails.toComplete(job)).catch(note)
            })
            await sql.execute(mails.toAdd({ n: 1 }))
            await wait(1_000)
            expect(await effectsIn(sql)).toEqual([1, 2])
            expect(codes).toEqual(['SQLITE_CONSTRAINT', 'TRANSACTION_CLOSED', 'TRANSACTION_CLOSED'])
            expect(await dbOf(pod).writer(Mails, { copy: false }).fetchCounts()).toMatchObject({ completed: 1 })
          },
          { groups: { compatibleWith } },
        ),
    )

  it('ends a transaction that has no room for its toComplete', () =>
    inShop(async ({ pod, sql, wait }) => {
      const mails = await outboxOf(pod)
      const codes = []
      const note = (error) => void codes.push(error.code)
      mails.work(async (job) => {
        using tx = await sql.transaction()
        await tx.execute('INSERT INTO effects SELECT 1 WHERE length(?)', [new Uint8Array(job.attempt === 1 ? 2 ** 24 - 5_000 : 1)])
        await tx.execute(mails.toComplete(job, 'x'.repeat(10_000))).catch(note)
        await tx.commit().catch(note)
      })
      await sql.execute(mails.toAdd({ n: 1 }))
      await wait(60_000)
      expect([await effectsIn(sql), codes]).toEqual([[1], ['SQLITE_TOOBIG', 'SQLITE_TOOBIG']])
    }))

  it('does not take the return of an aborted handler for a completion', () =>
    inShop(async ({ pod, sql, wait }) => {
      const mails = await outboxOf(pod)
      const handle = (job) =>
        job.attempt === 1 ? wait(1_100) : sql.batch(['INSERT INTO effects VALUES (1)', mails.toComplete(job)]).then(() => {})
      mails.work(handle, { timeout: '1s' })
      await sql.execute(mails.toAdd({ n: 1 }))
      await wait(5_000)
      expect(await effectsIn(sql)).toEqual([1])
    }))

  it('fails the attempt of a handler that returns without its commit', () =>
    inShop(async ({ pod, sql, wait }) => {
      const mails = await outboxOf(pod)
      const queue = dbOf(pod).writer(Mails)
      mails.work(async (job) => {
        using transaction = await sql.transaction()
        await transaction.batch(['INSERT INTO effects VALUES (1)', mails.toComplete(job)])
      })
      await sql.execute(mails.toAdd({ n: 1 }, { attempts: 1 }))
      await wait(1_000)
      expect(JSON.stringify([...queue.jobs()])).toMatch(/"failed".*has not committed/)
    }))

  it.each(['ROLLBACK TO nested', '/* undo */ rollback transaction to savepoint nested'])('fails the attempt after %s', (undo) =>
    inShop(async ({ pod, sql, wait }) => {
      const mails = await outboxOf(pod)
      mails.work(async (job) => {
        using tx = await sql.transaction()
        await tx.batch(['SAVEPOINT nested', ['INSERT INTO effects VALUES (?)', [job.attempt]], mails.toComplete(job)])
        await tx.execute(job.attempt === 1 ? undo : 'RELEASE nested')
        await tx.commit()
      })
      await sql.execute(mails.toAdd({ n: 1 }))
      await wait(10_000)
      expect(await effectsIn(sql)).toEqual([2])
    }),
  )

  it('reads a row only once if the handler commits', () =>
    inShop(async ({ pod, sql, wait }) => {
      const mails = await outboxOf(pod)
      await sql.execute(mails.toAdd({ n: 1 }))
      await wait(100)
      const reads = vi.spyOn(sql.group, 'query')
      record(sql, mails)
      await wait(1_000)
      expect(reads).toHaveBeenCalledOnce()
      expect(await effectsIn(sql)).toEqual([1])
    }))

  it('completes a job whose last attempt dies after its commit, with its result', () =>
    inShop(async ({ pod, other, sql, wait, kill }) => {
      const mails = await outboxOf(pod)
      mails.work(async (job) => {
        await sql.batch(['INSERT INTO effects VALUES (1)', mails.toComplete(job, 'sent')])
        kill(pod)
        await new Promise(() => {})
      })
      await sql.execute(mails.toAdd({ n: 1 }, { attempts: 1 }))
      await wait(1_000)
      const { started } = record(other.sql, await outboxOf(other))
      const queue = dbOf(other).writer(Mails)
      await wait(30_000)
      expect(started).toEqual([])
      expect([...queue.jobs()]).toMatchObject([{ state: 'completed', result: 'sent' }])
    }))

  it('gives the jobs of a schedule, and two jobs with one id, one effect each', () =>
    inShop(async ({ pod, sql, wait }) => {
      const Forgetful = defineWorkQueue('mails', {}, { retention: { entries: 0 } })
      record(sql, await outboxOf(pod, Forgetful))
      const queue = dbOf(pod).writer(Forgetful)
      for (const n of [1, 2]) await queue.add({ n }, { id: 'same' }).then(() => wait(100))
      await queue.schedule('tick', { every: '10s' }, { n: 3 })
      await wait(35_000)
      await queue.unschedule('tick')
      await wait(15_000)
      expect(await effectsIn(sql)).toEqual([1, 2, 3, 3, 3])
      expect(await statesIn(sql)).toEqual(['done'])
    }))
})

describe('the table', () => {
  it('forgets the jobs of a handler without SQL', () =>
    inShop(async ({ pod, sql, wait, logged }) => {
      const mails = await outboxOf(pod, defineWorkQueue('mails', {}, { retention: { entries: 0 } }))
      mails.work(() => {}, { concurrency: 16 })
      await sql.batch(Array.from({ length: 600 }, (_, n) => mails.toAdd({ n })))
      await wait(15_000)
      expect(await statesIn(sql)).toEqual(['done'])
      expect(logged.filter((line) => line.includes('outbox'))).toEqual([])
    }))

  it('forgets the jobs that a plain worker has run, once', () =>
    inShop(async ({ pod, sql, wait }) => {
      const mails = await outboxOf(pod)
      const started = []
      dbOf(pod)
        .writer(Mails)
        .work(({ data }) => void started.push(data.n))
      await sql.batch([1, 2, 3].map((n) => mails.toAdd({ n })))
      await wait(20_000)
      expect(started).toEqual([1, 2, 3])
      expect(await statesIn(sql)).toEqual(['done'])
    }))

  it('leaves a removed job removed, and forgets its row after a day', () =>
    inShop(async ({ pod, sql, wait, logged }) => {
      const mails = await outboxOf(pod)
      await sql.batch([1, 2].map((n) => mails.toAdd({ n })))
      await wait(20_000)
      await dbOf(pod).writer(Mails).removeAll({ state: 'waiting' })
      const { started } = record(sql, mails)
      await wait(11_000)
      expect(await statesIn(sql)).toEqual(['dropped', 'dropped'])
      expect(logged).toContainEqual(expect.stringContaining('2 jobs that have left the queue with unfinished rows'))
      await sql.execute('UPDATE mosaik_jobs SET since = since - 86400000')
      await wait(6_000)
      expect(await statesIn(sql)).toEqual(['dropped'])
      expect(started).toEqual([])
    }))

  it.each([
    ['a rejected row, at once', 0, "state = 'rejected'"],
    ['its last row', 20_000, 'seq > 1'],
  ])('leaves a removed job removed after the deletion of %s', (_, ms, where) =>
    inShop(async ({ pod, sql, wait }) => {
      const mails = await outboxOf(pod, Small)
      await sql.batch([mails.toAdd({ n: 1 }), insert('{"n":20}')])
      await wait(100)
      await dbOf(pod).writer(Small).removeAll({ state: 'waiting' })
      await wait(ms)
      await sql.execute(`DELETE FROM mosaik_jobs WHERE ${where}`)
      const { started } = record(sql, mails)
      await sql.execute(mails.toAdd({ n: 2 }))
      await wait(20_000)
      expect(started).toEqual([2])
    }),
  )

  it('is hidden from migrators, and comes back if it is dropped', () =>
    inShop(async ({ pod, sql, wait }) => {
      const mails = await outboxOf(pod)
      record(sql, mails)
      await sql.execute(mails.toAdd({ n: 1 }))
      await sql.execute('CREATE TABLE mosaik_jobs_archive (n)')
      expect(await column(sql, 'SELECT name FROM sqlite_master')).toEqual(['orders', 'effects', 'mosaik_jobs_archive'])
      await wait(100)
      await sql.execute('DROP TABLE mosaik_jobs')
      await wait(6_000)
      await sql.execute(mails.toAdd({ n: 2 }))
      await wait(1_000)
      expect(await effectsIn(sql)).toEqual([1, 2])
    }))

  it('is read 12 times in an idle minute, and not written', () =>
    inShop(async ({ pod, replica, wait }) => {
      const mails = await outboxOf(pod)
      await outboxOf(replica)
      record(pod.sql, mails)
      await pod.sql.batch([mails.toAdd({ n: 1 }), mails.toAdd({ n: 2 }, { delay: '1h' })])
      await wait(21_000)
      const calls = [pod, replica].map(({ sql }) => ({ reads: vi.spyOn(sql.group, 'query'), writes: vi.spyOn(sql.group, 'execute') }))
      await wait(60_000)
      for (const { reads, writes } of calls) {
        expect(reads.mock.calls.length).toBeGreaterThan(10)
        expect(reads.mock.calls.length).toBeLessThanOrEqual(12)
        expect(writes).not.toHaveBeenCalled()
      }
    }))
})

it('does not finish the row of a handler that ignores a rejected tx.complete', () =>
  inShop(async ({ pod }) => {
    const db = dbOf(pod)
    const mails = await outboxOf(pod)
    const stock = db.writer(defineMap('stock'))
    const full = db.writer(defineWorkQueue('full', {}, { capacity: 1 }))
    await full.add(0)
    mails.work((job) => {
      const body = (tx) => [tx.in(stock).increment('n'), job.attempt === 1 && tx.in(full).add(1), tx.complete(job)]
      void db.transaction(body).catch(() => {})
    })
    const queue = db.writer(Mails)
    await queue.result((await queue.add({ n: 1 }, { attempts: 2 })).id)
    expect(await stock.fetch('n')).toBe(1)
  }))
