// Writes a log in the given directory while the only thread of libuv's pool waits for a named pipe.
import { execFileSync } from 'node:child_process'
import { open, openSync } from 'node:fs'
import { systemClock } from '@mosaik/core/system'
import { fileLog } from '../../src/storage/file-log.ts'

const pipe = `${process.argv[2]}/pipe`
const log = fileLog(`${process.argv[2]}/log`, { segmentBytes: 4096 })
await log.open({ clock: systemClock })
execFileSync('mkfifo', [pipe])
open(pipe, 'r', () => {})
for (let index = 1; index <= 20; index++) {
  await log.append([{ index, term: 1, bytes: new Uint8Array(1_000) }])
  await log.prune(index - 1)
}
openSync(pipe, 'w')
process.stdout.write(String(log.last.index))
