import assert from 'node:assert/strict'
import { copyFileSync, mkdirSync, readFileSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

const SERVICE = join(import.meta.dirname, '..')
const NEW_FIELD = '  priority: z.number().default(0),\n'
const DAILY = "{ cron: '0 7 * * *', timeZone: 'Europe/Berlin' }"
export const ROOT: string = join(SERVICE, '../..')

/** Makes `directory` a project with the service's dependencies, where `mosaik` is this checkout. */
export function createProject(directory: string): void {
  mkdirSync(join(directory, 'node_modules'), { recursive: true })
  symlinkSync(ROOT, join(directory, 'node_modules/mosaik'))
  for (const name of ['fastify', 'zod']) symlinkSync(realpathSync(join(ROOT, 'node_modules', name)), join(directory, 'node_modules', name))
  for (const name of ['package.json', 'ecosystem.config.cjs', 'server.ts', 'send-mail.ts'])
    copyFileSync(join(SERVICE, name), join(directory, name))
}

/**
 * Writes a release of the service into a project. Release 2 is the example. Release 1 lacks the field `priority`, and
 * schedules its report every second.
 */
export function deploy(directory: string, release: 1 | 2): void {
  for (const [name, text, former] of [
    ['shop.ts', NEW_FIELD, ''],
    ['worker.ts', DAILY, "{ every: '1s' }"],
  ] as const) {
    const source = readFileSync(join(SERVICE, name), 'utf8')
    assert.ok(source.includes(text))
    writeFileSync(join(directory, name), release === 2 ? source : source.replace(text, former))
  }
}
