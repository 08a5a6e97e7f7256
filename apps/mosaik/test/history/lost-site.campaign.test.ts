// CI keeps commands.net.test.ts for the restore of a moment, and examples/sqlite.process.test.ts for the loss of all disks.
import { mkdtempDisposableSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { afterEach, expect, it, vi } from 'vitest'
import { killAll, type } from '../../../../tools/test/terminal.ts'
import { latencyBound, TIME_FACTOR } from '../../../../tools/test/time.ts'

const NODE = 'node --conditions=@mosaik/source'
const PATIENCE = { timeout: 40_000 * TIME_FACTOR, interval: 1_000 }
/** The number of calls of one kind that the three replicas of 'apps/mosaik/test/history/site.ts' have in flight. */
const IN_FLIGHT = 12

afterEach(killAll)

async function outputOf(terminal) {
  await terminal.ended
  return await terminal.first(/^[^]*$/)
}

function siteAt(directory, name) {
  const env = {
    SITE: name,
    MOSAIK_MACHINE_DIR: join(directory, name),
    MOSAIK_NETWORK_ID: 'shop',
    MOSAIK_CLI_GROUP_SECRET: `sql of ${name}`,
  }
  const mosaik = (words) => type(`exec ${NODE} apps/mosaik/src/main.ts ${words} --json`, env)
  return {
    mosaik,
    async json(words) {
      const command = type(`${NODE} apps/mosaik/src/main.ts ${words} --json && echo succeeded`, env)
      const lines = await command.first(/^([^]*)^succeeded$/m)
      return lines.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line)]))
    },
    start: (envOf) =>
      ['a', 'b', 'c'].map((replica) =>
        type(`exec ${NODE} apps/mosaik/test/history/site.ts`, {
          ...env,
          MOSAIK_DATA_DIR: join(directory, name, replica),
          ...envOf(replica),
        }),
      ),
  }
}

it(
  'a new site starts from the directory after all disks are lost under load, lacks at most 3 s, and gives each saved job its effect once',
  async ({ annotate }) => {
    using temporary = mkdtempDisposableSync(join(tmpdir(), 'mosaik-'))
    const path = (name) => join(temporary.path, name)
    const [first, second] = ['first', 'second'].map((name) => siteAt(temporary.path, name))
    const replicas = first.start((replica) => ({ LOAD_NAME: replica }))
    await Promise.all(replicas.map((replica) => replica.first(/^ready/m)))
    const archiver = first.mosaik(`backup ${path('archive')} --follow --group-secret 'sql of first' --group-secret 'ledger of first'`)
    await archiver.first(/(?:"saved"[^]*){3}/)
    const startedAt = Date.now()
    await vi.waitFor(async () => {
      const [{ newest }] = await first.json(`history ${path('archive')} --max-lag 1h`)
      expect(Date.parse(newest)).toBeGreaterThan(startedAt + 8_000)
    }, PATIENCE)

    // The archiver dies too, so it finishes no file.
    const lostAt = Date.now()
    killAll()
    const printed = (await Promise.all(replicas.map(outputOf))).join('')
    const acknowledged = Array.from(printed.matchAll(/^acknowledged (\w+) (\S+) (\d+)$/gm), ([, kind, id, at]) => ({
      kind,
      id,
      at: Number(at),
    }))
    rmSync(path('first'), { recursive: true })

    const machines = join(import.meta.dirname, 'machines.ts')
    const [moment] = await second.json(`history ${path('archive')} --at latest --out ${path('shop.gz')} --machines ${machines}`)
    await second.json(`restore ${path('shop.gz')} --only ledger --extract ${path('ledger.backup')}`)
    await second.json(`restore ${path('shop.gz')} --only sql --extract ${path('shop.db')}`)
    using saved = new DatabaseSync(path('shop.db'), { readOnly: true })
    const [savedOrders, savedEffects] = ['orders', 'effects'].map((table) =>
      saved
        .prepare(`SELECT id FROM ${table} ORDER BY id`)
        .all()
        .map(({ id }) => id),
    )
    expect(savedEffects.length).toBeGreaterThan(0)
    expect(savedEffects.length).toBeLessThan(savedOrders.length)

    const successors = second.start(() => ({ LEDGER_FILE: path('ledger.backup') }))
    const [ledger] = await Promise.all(successors.map(async (replica) => Number(await replica.first(/^ready with a ledger of (\d+)$/m))))
    await second.json(`restore ${path('shop.gz')} --replace --exclude ledger`)
    const idsIn = async (table) => (await second.json(`sql 'SELECT id FROM ${table} ORDER BY id'`)).map(({ id }) => id)
    await vi.waitFor(async () => {
      expect((await idsIn('effects')).length).toBeGreaterThanOrEqual(savedOrders.length)
      expect(await second.json('jobs bookings counts')).toMatchObject([{ waiting: 0, delayed: 0, active: 0, failed: 0 }])
    }, PATIENCE)
    expect(await idsIn('orders')).toEqual(savedOrders)
    expect(await idsIn('effects')).toEqual(savedOrders)

    const carts = (await second.json('map carts ls')).map(({ key }) => key)
    const ofKind = (wanted) => acknowledged.filter(({ kind }) => kind === wanted).sort((a, b) => a.at - b.at)
    const lost = [
      ...ofKind('order').filter(({ id }) => !savedOrders.includes(id)),
      ...ofKind('cart').filter(({ id }) => !carts.includes(id)),
      ...ofKind('ledger').slice(ledger),
    ]
    expect(ledger).toBeLessThanOrEqual(ofKind('ledger').length + IN_FLIGHT)
    expect(lost.filter(({ at }) => at < Date.parse(moment.from))).toEqual([])
    const lostMs = lostAt - Math.min(lostAt, ...lost.map(({ at }) => at))
    const unfinished = savedOrders.length - savedEffects.length
    await annotate(`lost ${lost.length} of ${acknowledged.length} writes, of the last ${lostMs} ms; ${unfinished} jobs were unfinished`)
    // The 3 s are a promise, so the factor for slow hosts must not extend them.
    latencyBound(lostMs, 3_000 / TIME_FACTOR)
  },
  150_000 * TIME_FACTOR,
)
