import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { afterEach, expect, it } from 'vitest'
import { killAll, type } from '../tools/test/terminal.ts'
import { TIME_FACTOR } from '../tools/test/time.ts'

afterEach(killAll)

it(
  'the shop of the tutorial sells each hat once, survives a kill, and answers mosaik sql',
  async () => {
    using room = mkdtempDisposableSync(join(tmpdir(), 'mosaik-'))
    const run = (command, env) => type(`npx -y pnpm@12 ${command}`, { MOSAIK_MACHINE_DIR: room.path, ...env })
    const sql = (words) => run(`mosaik sql ${words} --network-id shop --group-secret 'shop key'`)
    const replicas = ['1', '2', '3'].map((name) =>
      run('start examples/tutorials/sqlite/shop.ts', { MOSAIK_REPLICAS: '3', MOSAIK_DATA_DIR: join(room.path, name), PORT: '0' }),
    )
    const urls = await Promise.all(replicas.map((replica) => replica.first(/^http:.*/m)))
    const order = async (url) => (await fetch(`${url}/orders/hat`, { method: 'POST' })).json()
    const replies = await Promise.all(urls.map(order))
    expect(new Set(replies.map(({ id, soldOut }) => id ?? soldOut))).toEqual(new Set([1, 2, true]))
    await sql("'SELECT * FROM orders'").first(/^id {2}item {2}at\n 1 {2}hat {3}\d{4}-/m)

    replicas[0].kill()
    const script = join(room.path, 'script.sql')
    writeFileSync(script, "\uFEFFUPDATE orders SET item = 'béret';\r\nSELECT id, item FROM orders;\r\n")
    await sql(`--write --format csv < ${script}`).first(/^id,item\n1,béret\n2,béret\n/m)
    expect(await order(urls[1])).toMatchObject({ id: 3 })
    killAll()
    await Promise.all(replicas.map(({ ended }) => ended))
  },
  60_000 * TIME_FACTOR,
)

it(
  'the bank of the tutorial goes through a kill of all members, a new column, a backup and a restore',
  async () => {
    using room = mkdtempDisposableSync(join(tmpdir(), 'mosaik-'))
    const run = (command, env) => type(`npx -y pnpm@12 ${command}`, { TMPDIR: room.path, MOSAIK_MACHINE_DIR: room.path, ...env })
    const mosaik = (command) => run(`mosaik ${command} --network-id bank --group-secret 'first key'`)
    const pay = (env) => run('start examples/tutorials/sqlite/client.ts', env).first(/^CHECK constraint failed.*\n(\{.*\})$/m)
    let members = []
    const stop = () => Promise.all(members.map((member) => (member.kill(), member.ended)))
    const release = async (env) => {
      await stop()
      members = ['a', 'b', 'c'].map((name) => run(`start examples/tutorials/sqlite/member.ts ${name}`, env))
      await Promise.all(members.map((member) => member.first(/^ready$/m)))
    }
    await release()
    expect(await pay()).toBe("{ id: 'ann', cents: 90 }")
    await release({ NEXT: '1' })
    expect(await pay()).toBe("{ id: 'ann', cents: 80 }")
    await mosaik('group bank upgrade').first(/ FILE [^]* disk +[\d.]+ [kK]i?B /)
    expect(await pay()).toBe("{ id: 'ann', cents: 70, payments: 1 }")

    const file = join(room.path, 'bank.db')
    expect(await mosaik(`backup ${file}`).ended).toBe(0)
    using backup = new DatabaseSync(file, { readOnly: true })
    expect(backup.prepare("SELECT cents FROM accounts WHERE id = 'bob'").get().cents).toBe(130)
    await release({ NEXT: '1', KEY: 'second', RESTORE: file })
    expect(await pay({ KEY: 'second' })).toBe("{ id: 'ann', cents: 60, payments: 2 }")
    await stop()
  },
  100_000 * TIME_FACTOR,
)
