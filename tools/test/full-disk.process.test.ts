/**
 * Runs every command that writes data on a disk that fills. A limit on the size of files stands for that disk, because it is exact
 * to the byte. The kernel treats both alike: it shortens the write that reaches the limit, and fails the next one.
 */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { gunzipSync } from 'node:zlib'
import { createNetwork, defineMap, defineTopic, groupKey } from '@mosaik/node'
import { openSql } from '@mosaik/sqlite'
import { createMockTee } from '@mosaik/tee/testing'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { createOrderBook } from '../../apps/orderbook/src/market/order-book.ts'
import { marketOptions } from '../../apps/orderbook/src/roles/protocol.ts'
import { firmwareOf, kernelOf } from '../../packages/tee-image/test/support/files.ts'
import { debOf } from '../../packages/tee-image/test/support/packages.ts'
import { pcsOf } from '../../packages/tee/test/support/services.ts'
import { canRun } from './prerequisite.ts'
import { sized, TIME_FACTOR } from './time.ts'

/** Redirected output is appended to a file of this size, so that the limit leaves space for a command's temporary files. */
const OFFSET = 2 ** 22
const resources = new AsyncDisposableStack()
const inputs = mkdtempSync(join(tmpdir(), 'full-disk-'))
const env = { ...process.env, MOSAIK_ZERO_CONFIG: 'off', MOSAIK_LISTEN: '127.0.0.1:0', MOSAIK_CLI_GROUP_SECRET: 'sesame' }
let collateralUrl = ''

async function startNetwork(name, options) {
  return resources.use(await createNetwork(name, { listen: ['127.0.0.1:0'], zeroConfig: 'off', logger: false, ...options }))
}
const addresses = {}

/** Runs a command in an empty directory. Returns what it has written: its standard output if the line ends with `>`, or else its largest file. */
async function run(line, limit?) {
  const isRedirected = line.endsWith(' >')
  const [app, ...words] = line.replace(/ >$/, '').replaceAll('INPUTS', inputs).replace('URL', collateralUrl).split(' ')
  const cwd = mkdtempSync(join(inputs, 'run-'))
  await using stdout = await open(`${cwd}.stdout`, 'a')
  await stdout.truncate(OFFSET)
  const size = limit === undefined ? 'unlimited' : limit + (isRedirected ? OFFSET : 0)
  const main = join(import.meta.dirname, `../../apps/${app}/src/main.ts`)
  const child = spawn('prlimit', [`--fsize=${size}`, process.execPath, '--conditions=@mosaik/source', main, ...words], {
    cwd,
    env: { ...env, ...addresses[app], XDG_CONFIG_HOME: cwd },
    stdio: ['ignore', isRedirected ? stdout.fd : 'ignore', 'pipe'],
  })
  const [[code], stderr] = await Promise.all([once(child, 'exit'), text(child.stderr)])
  if (isRedirected) return { code, stderr, bytes: readFileSync(`${cwd}.stdout`).subarray(OFFSET) }
  const files = readdirSync(cwd, { recursive: true }).map((name) => join(cwd, name))
  const contents = files.filter((path) => statSync(path).isFile()).map((path) => readFileSync(path))
  return { code, stderr, bytes: contents.sort((a, b) => b.length - a.length)[0] }
}

const missing = spawnSync('prlimit', ['--version']).status === 0 ? undefined : 'prlimit is not installed'

describe.runIf(canRun('a disk that fills', missing))('on a disk that fills', () => {
  beforeAll(async () => {
    const shop = await startNetwork('shop', { dataDir: join(inputs, 'data'), replicas: 1 })
    const market = await startNetwork('market')
    for (const [app, network, name] of [
      ['mosaik', shop, 'shop'],
      ['orderbook', market, 'market'],
    ])
      // prettier-ignore
      addresses[app] = { MOSAIK_NETWORK_ID: name, MOSAIK_BOOTSTRAP: network.local.addresses.join() }
    const matchers = [market, await startNetwork('market', { bootstrap: market.local.addresses })]
    await Promise.all(matchers.map(({ groups }) => groups.join({ ...marketOptions(), machine: createOrderBook() }).when.online()))
    const sql = openSql(shop, { key: groupKey('sesame') })
    await sql.executeMultiple("CREATE TABLE goods (name); INSERT INTO goods VALUES ('tea'), ('hat')")
    const database = shop.database('shop')
    await database.writer(defineMap('prices')).extend([['tea', 1], ['hat', 7]]) // prettier-ignore
    await database.writer(defineTopic('news')).append('open')
    writeFileSync(join(inputs, 'shop.gz'), (await run('mosaik backup out')).bytes)

    const tee = createMockTee()
    const evidence = await tee.provider.quote(new Uint8Array(64))
    collateralUrl = resources.use(await pcsOf(() => tee.collateral.find(evidence))).url
    writeFileSync(join(inputs, 'quote'), evidence.report)
    writeFileSync(join(inputs, 'busybox.deb'), await debOf('busybox-static', '1', { './usr/bin/busybox': 'busybox' }))
    writeFileSync(join(inputs, 'kernel.deb'), await debOf('linux-image', '1', { './boot/vmlinuz-1': kernelOf().kernel }))
    writeFileSync(join(inputs, 'ovmf.deb'), await debOf('ovmf', '1', { './usr/share/ovmf/OVMF.fd': firmwareOf([]) }))
  }, 60_000 * TIME_FACTOR)

  afterAll(async () => {
    await resources.disposeAsync()
    rmSync(inputs, { recursive: true })
  })

  it.each([
    'mosaik backup out',
    'mosaik backup - >',
    'mosaik backup out --only sql',
    'mosaik backup - --only sql >',
    'mosaik restore INPUTS/shop.gz --only prices --extract out',
    'mosaik restore INPUTS/shop.gz --extract - >',
    'mosaik map prices export out',
    'mosaik map prices export >',
    'mosaik map prices ls >',
    'mosaik topic news read --json >',
    'mosaik sql SELECT*FROM"goods" --format csv >',
    'mosaik context save prod',
    'orderbook backup out',
    'orderbook issue key',
    'tee collateral INPUTS/quote --out out --url URL',
    'tee inspect INPUTS/quote >',
    'tee image build --packages INPUTS --entry INPUTS/quote --out image',
  ])('"%s" exits with 1', { timeout: 60_000 * TIME_FACTOR }, async (line) => {
    const whole = await run(line)
    expect(whole.code, whole.stderr).toBe(0)
    const last = whole.bytes.length - 1
    for (const limit of sized([last], [0, Math.floor(last / 2), last])) {
      let cut = await run(line, limit)
      // A backup has its time, so it may compress a little better than the one before.
      while (cut.code === 0 && gunzipSync(cut.bytes).length > 0) cut = await run(line, cut.bytes.length - 1)
      expect(cut, `after ${limit} bytes`).toMatchObject({ code: 1, stderr: expect.stringContaining('EFBIG') })
    }
  })
})
