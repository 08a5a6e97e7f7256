/**
 * Writes a backup with the command of a release. DIST is the directory `dist` of that release. The flags go to `mosaik backup`.
 *
 *     node make.ts DIST FILE [FLAG…]
 */
import { execFile } from 'node:child_process'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { KEY, startShop } from './shop.ts'

const [dist, file, ...flags] = process.argv.slice(2)
if (dist === undefined || file === undefined) throw new Error('name the directory dist of the release, and the file to write')
const release = { ...(await import(join(dist, 'index.js'))), ...(await import(join(dist, 'sqlite.js'))) }
using directory = mkdtempDisposableSync(join(tmpdir(), 'backup-'))
const { network, prices, mails, events, sql } = await startShop(release, directory.path)
await Promise.all([prices.set('hat', 7), prices.set('offer', 5, { ttl: '1h' }), events.append('opened')])
await Promise.all([mails.add('now', { id: 'now' }), mails.add('later', { id: 'later', delay: '1h' })])
await sql.executeMultiple("CREATE TABLE orders (item); INSERT INTO orders VALUES ('hat')")
const connection = ['--network-id', 'shop', '--peers', network.local.addresses[0] as string, '--group-secret', KEY]
await promisify(execFile)(process.execPath, [join(dist, 'bin/mosaik.js'), 'backup', file, ...connection, ...flags])
await network.close()
