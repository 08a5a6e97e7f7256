// @module-tag slow
import { expect, it } from 'vitest'
import { inShop, keysIn, openBoth } from './shop.ts'

it('gives the state of each second, for a database and for SQLite', () =>
  inShop(openBoth, async (shop) => {
    const [{ prices, sql }] = shop.pods
    await sql.execute('CREATE TABLE orders (item, luck DEFAULT (random()))')
    const archiver = await shop.follow()
    await archiver.saved()
    const times = []
    for (const item of ['a', 'b', 'c']) {
      await prices.set(item, 1)
      await sql.execute({ sql: 'INSERT INTO orders (item) VALUES (?)', args: [item] })
      times.push((await archiver.saved()).to)
    }
    const luck = (await sql.execute('SELECT CAST(luck AS TEXT) FROM orders')).rows.map((row) => row[0])
    await shop.wait(3_000)
    await Promise.all([prices.clear(), sql.execute('DELETE FROM orders')])
    await archiver.saved()

    for (const [i, time] of times.entries()) {
      const state = await shop.stateAt(time)
      const items = ['a', 'b', 'c'].slice(0, i + 1)
      expect([keysIn(state), state.column('SELECT item FROM orders')]).toEqual([items, items])
      expect(state.column('SELECT CAST(luck AS TEXT) FROM orders')).toEqual(luck.slice(0, i + 1))
    }
    const latest = await shop.stateAt('latest')
    expect([keysIn(latest), latest.column('SELECT item FROM orders')]).toEqual([[], []])
    expect(latest.replayed.find(({ title }) => title === 'group sql').verifiedAt).toBeGreaterThan(0)
    expect(archiver.warnings).toEqual([])
    await archiver.stop()
  }))
