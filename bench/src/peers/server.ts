import { spawn, spawnSync } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { basename } from 'node:path'

const running = new Set<ChildProcess>()
process.once('exit', () => {
  for (const server of running) server.kill('SIGKILL')
})

/** Returns the names and versions of those servers that are installed, such as `etcd 3.4.23`. */
export function versionsOf(commands: readonly string[]): string[] {
  return commands.flatMap((command) => {
    const { status, stdout } = spawnSync(command, ['--version'], { encoding: 'utf8' })
    return status === 0 ? [`${basename(command)} ${/\d+(?:\.\d+){1,2}/.exec(stdout)?.[0]}`] : []
  })
}

/**
 * Starts a server of a system that Mosaik is compared with. The server is killed when this process exits, unless this
 * process itself gets SIGKILL.
 */
export function startServer(command: string, args: readonly string[], cwd?: string): ChildProcess {
  const server = spawn(command, args, { stdio: 'ignore', cwd })
  running.add(server)
  server.once('exit', () => running.delete(server))
  return server
}
