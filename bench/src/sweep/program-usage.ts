import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { devNull } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

const TIMEOUT_MS = 90_000

/** Runs Node with `args`, and returns what that process has used. `stdin` is a path. Rejects unless the exit code is 0. */
export async function usageOf(args: readonly string[], directory: string, stdin: string = devNull): Promise<NodeJS.ResourceUsage> {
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
  child.stderr?.on('data', (text) => (errors += text))
  const [code] = (await once(child, 'close')) as [number | null]
  if (code !== 0) throw new Error(`exit code ${code}: ${errors.trim().slice(-150)}`)
  return JSON.parse(readFileSync(result, 'utf8')) as NodeJS.ResourceUsage
}
