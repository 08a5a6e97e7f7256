import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, globSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { root } from '../../../../tools/test/workspace.ts'

const UNPACKED = join(root, 'node_modules/.cache/redis/usr')
const SERVER = join(UNPACKED, 'bin/redis-server')
/** The environment in which the unpacked server and `redis-cli` run. */
export const REDIS_ENV: NodeJS.ProcessEnv = {
  PATH: join(UNPACKED, 'bin'),
  LD_LIBRARY_PATH: globSync(join(UNPACKED, 'lib/*-linux-*')).join(':'),
}

/** The argument for `canRun`: a message if Redis is missing, and otherwise undefined. */
export const missingRedis: string | undefined = existsSync(SERVER) ? undefined : 'redis-server is missing; run tools/system-packages.sh'

export interface RedisServer extends AsyncDisposable {
  /** The server's Unix socket, for `createClient({ socket: { path } })` of redis and `new Redis({ path })` of ioredis. */
  readonly path: string
}

/** Starts an empty server that has no port and writes no data. Resolves when it accepts connections. */
export async function startRedis(): Promise<RedisServer> {
  const directory = mkdtempSync(join(tmpdir(), 'mosaik-redis-'))
  const path = join(directory, 'socket')
  const server = spawn(SERVER, ['--port', '0', '--unixsocket', path, '--save', '', '--appendonly', 'no', '--dir', directory], {
    env: REDIS_ENV,
  })
  const ended = once(server, 'close').finally(() => rmSync(directory, { recursive: true, force: true }))
  const stop = (): void => void server.kill('SIGKILL')
  process.once('exit', stop)
  let output = ''
  await new Promise<void>((resolve, reject) => {
    for (const stream of [server.stdout, server.stderr])
      stream.on('data', (chunk) => /ready to accept connections/i.test((output += String(chunk))) && resolve())
    ended.then(() => reject(new Error(`redis-server ended at its start:\n${output}`)), reject)
  })
  return {
    path,
    async [Symbol.asyncDispose]() {
      process.off('exit', stop)
      stop()
      await ended
    },
  }
}
