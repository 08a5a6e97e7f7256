import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { devNull } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

const TIMEOUT_MS = 90_000

export interface Run {
  readonly directory: string
  /** The path of the standard input. */
  readonly stdin?: string | undefined
  /** For a program that runs until it is stopped. This is called at its first output, and the program gets SIGTERM afterwards. */
  readonly meanwhile?: () => Promise<void>
}

/** Runs Node with `args`, and returns what that process has used. Rejects unless the exit code is 0. */
export async function usageOf(args: readonly string[], { directory, stdin = devNull, meanwhile }: Run): Promise<NodeJS.ResourceUsage> {
  const hook = join(directory, 'hook.mjs')
  const result = join(directory, 'usage.json')
  writeFileSync(
    hook,
    `import { writeFileSync } from 'node:fs'
    process.on('exit', () => writeFileSync(${JSON.stringify(result)}, JSON.stringify(process.resourceUsage())))`,
  )
  await using input = await open(stdin)
  const child = spawn(process.execPath, ['--import', pathToFileURL(hook).href, ...args], {
    stdio: [input.fd, 'pipe', 'pipe'],
    env: { ...process.env, MOSAIK_CLI_LISTEN: '127.0.0.1:0', XDG_CONFIG_HOME: directory },
    timeout: TIMEOUT_MS,
  })
  let errors = ''
  child.stdout?.resume()
  if (meanwhile !== undefined) child.stdout?.once('data', () => void accompany(child, meanwhile))
  child.stderr?.on('data', (text) => (errors += text))
  const [code] = (await once(child, 'close')) as [number | null]
  if (code !== 0) throw new Error(`exit code ${code}: ${errors.trim().slice(-150)}`)
  return JSON.parse(readFileSync(result, 'utf8')) as NodeJS.ResourceUsage
}

async function accompany(child: ChildProcess, meanwhile: () => Promise<void>): Promise<void> {
  try {
    await meanwhile()
  } catch (error) {
    child.emit('error', error)
  }
  child.kill()
}
