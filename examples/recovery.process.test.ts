import { spawnSync } from 'node:child_process'
import { mkdtempDisposableSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { groupKey, readKeyOf } from '@mosaik/node'
import { afterEach, expect, it, vi } from 'vitest'
import { parseAllDocuments } from 'yaml'
import { blocks } from '../tools/test/markdown.ts'
import { canRun } from '../tools/test/prerequisite.ts'
import { killAll, type } from '../tools/test/terminal.ts'
import { TIME_FACTOR } from '../tools/test/time.ts'
import { read, root } from '../tools/test/workspace.ts'

const missingSqlite = spawnSync('sqlite3', ['--version']).error && 'sqlite3 is not installed'
const blocksOf = (page, wanted) => blocks.filter((block) => block.page === page && block.language === wanted).map(({ code }) => code.trim())

afterEach(killAll)

// The programs are 'examples/tutorials/sqlite/shop.ts' and 'apps/mosaik/src/main.ts'.
it.runIf(canRun('the tutorial on recovery', missingSqlite))(
  "the commands of 'docs/tutorials/recovery.md' bring the deleted rows back, and those of 'docs/backup.md' continue its directory",
  async () => {
    using project = mkdtempDisposableSync(join(tmpdir(), 'mosaik-'))
    const [shop, exports, follow, insert, mistake, find, look, repair, restore] = blocksOf('docs/tutorials/recovery.md', 'sh')
    const [found, oldRows, repairedRows, restoredRows] = blocksOf('docs/tutorials/recovery.md', 'text')
    const env = { MOSAIK_MACHINE_DIR: project.path, NODE_OPTIONS: `${process.env.NODE_OPTIONS} --conditions=@mosaik/source` }
    const inTerminal = (script) => {
      const commands = script.replaceAll('npx mosaik', `node ${root}/apps/mosaik/src/main.ts`)
      return type(`set -e; cd ${project.path}; exec 2>&1; ${commands}`, env)
    }
    const printedBy = (script) => inTerminal(`${exports}\n${script}\necho succeeded`).first(/^([^]*)^succeeded$/m)
    /** Resolves when the directory has all earlier writes, which takes less time than a reader needs for the next command. */
    const saved = async () => {
      const since = Date.now()
      const check = async () => {
        const asked = Date.now()
        const lagMs = await inTerminal('npx mosaik history archive --max-lag 1h --json').first(/"lagMs":(\d+)/)
        expect(asked - Number(lagMs)).toBeGreaterThan(since)
      }
      await vi.waitFor(check, { timeout: 30_000 * TIME_FACTOR, interval: 500 })
    }

    await inTerminal(shop.replace('3001', '0').replace('shop.ts', `${root}/examples/tutorials/sqlite/shop.ts`)).first(/^http:/m)
    const archiver = inTerminal(`${exports}\n${follow}`)
    await archiver.first(/the group sql is saved/)
    await printedBy(insert)
    await saved()
    await printedBy(mistake)
    await saved()

    const [, time, rest] = /^after (\S+) (.*)$/m.exec(await printedBy(find))
    expect(found).toContain(rest.replace(/#\d+/, '#…'))
    expect(await printedBy(look.replace('<that time>', time))).toContain(`\n${oldRows}\n`)
    await printedBy('npx mosaik history archive --at latest --only sql --out after.db')
    const afterMistake = readFileSync(join(project.path, 'after.db'))
    expect([afterMistake.includes('belt'), afterMistake.includes('cap20')]).toEqual([true, false])
    expect(await printedBy(repair)).toContain(repairedRows)
    const restored = await printedBy(restore.replace('<that time>', time))
    expect(restored).toContain(restoredRows)
    expect(restored).not.toContain('belt')

    archiver.interrupt()
    await archiver.ended
    const [start, latest, checkLag] = blocksOf('docs/backup.md', 'sh')
    const manifest = parseAllDocuments(read('examples/tutorials/sqlite/kubernetes/archiver.yaml')).at(-1).toJS()
    const flags = manifest.spec.template.spec.containers[0].command.slice(3).join(' ')
    const withReadKey = start.replace('shop key', readKeyOf(groupKey('shop key')))
    await inTerminal(withReadKey.replace('--follow', flags)).first(/the group sql is saved/)
    await saved()
    const listed = await printedBy(
      `${checkLag}\n${latest}\nnpx mosaik restore shop.gz --extract shop.db\nsqlite3 shop.db 'SELECT id, item FROM orders'`,
    )
    expect(listed.endsWith(`\n${oldRows}\n`), listed).toBe(true)
  },
  100_000 * TIME_FACTOR,
)
