import { existsSync } from 'node:fs'
import { basename, join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { COMMANDS } from './commands.ts'
import { blocks, exampleOf, linkedPrograms, pages, programs } from './markdown.ts'
import { commandsOf, sessions } from './shell.ts'
import { read, root } from './workspace.ts'

/** How the blocks of each language are tested. */
const LANGUAGES: Readonly<Record<string, string>> = {
  ts: 'a whole program that ends by itself, or one of `examples`: run by programs.process.test.ts, unless a test in `examples` or a command of a page does',
  output: 'the exact output of the program above it; `…` matches any text within a line',
  sh: 'commands, each of which is in commands.ts: run by commands.process.test.ts',
  diff: 'lines to change: each added line is in a file of ADDED, which is compiled',
  js: 'the configuration of a tool: a test of DATA reads it',
  lua: 'a script for Redis: a test of DATA runs it',
  csv: 'data: a test of DATA reads it',
  json: 'data: a test of DATA reads it',
  text: 'a picture or a layout: nothing that could be executed. The bytes in docs/protocol are compared by a test of PROTOCOL_PAGES',
}

const ADDED = [
  'packages/sqlite/test/sql/migrators.ts',
  'packages/adapters/test/types.test-d.ts',
  'examples/express/stores.ts',
  'examples/tutorials/sqlite/shop.ts',
]

/** The tests that read the data in pages. */
const DATA: Readonly<Record<string, string>> = {
  'apps/orderbook/README.md': 'apps/orderbook/test/readme.test.ts',
  'docs/from-redis.md': 'apps/mosaik/test/redis.process.test.ts',
  'docs/reference/testing.md': 'tools/test/toolchains.ts',
}

/** The tests that check the example bytes in the protocol pages. */
const PROTOCOL_PAGES: Readonly<Record<string, string>> = {
  'docs/protocol/backup.md': 'apps/mosaik/test/backup/file.test.ts',
  'docs/protocol/collections.md': 'packages/collections/test/protocol-page.test.ts',
  'docs/protocol/discovery.md': 'packages/discovery/test/protocol-page.test.ts',
  'docs/protocol/functions.md': 'packages/functions/test/wire.test.ts',
  'docs/protocol/groups.md': 'packages/raft/test/protocol-page.test.ts',
  'docs/protocol/links.md': 'packages/core/test/protocol-page.test.ts',
  'docs/protocol/sql.md': 'packages/sqlite/test/sql/machine.test.ts',
  'docs/protocol/storage.md': 'packages/raft/test/storage/page.test.ts',
  'docs/protocol/streams.md': 'packages/streams/test/protocol-page.test.ts',
}

describe('every block of every page is executed', () => {
  it.each(blocks.map((block) => [block.at, block] as const))('%s', (_, { page, language, code }) => {
    const known = Object.entries(LANGUAGES).map(([name, means]) => `\n  ${name}: ${means}`)
    expect(Object.keys(LANGUAGES), `a block of the language "${language}". There are${known.join('')}`).toContain(language)
    if (language === 'diff') {
      const known = ADDED.map(read)
        .join('')
        .replaceAll(/\.\.\/src\/(.*)\.ts'/g, "mosaik/adapters/$1'")
      for (const [line] of code.matchAll(/(?<=^\+).*/gm)) expect(known.split('\n')).toContain(line)
    }
    if (['csv', 'js', 'json', 'lua'].includes(language))
      expect(tests(DATA[page]), `${page} has no test in DATA`).toContain(page.split('/').at(-1))
    if (page.startsWith('docs/protocol/') && /\b[0-9a-f]{8,}\b/.test(code)) {
      expect(tests(PROTOCOL_PAGES[page]), `${page} has no test in PROTOCOL_PAGES`).toContain(page.split('/').at(-1))
    }
  })

  it('blocks begin and end at the beginning of a line, where they are found', () => {
    for (const page of pages) {
      const fences = read(page).match(/^\s*(?:`{3,}|~{3,})/gm) ?? []
      expect(fences, page).toHaveLength(2 * blocks.filter((block) => block.page === page).length)
    }
  })

  it('every output block follows a program', () => {
    const alone = blocks.filter(({ language }, i) => language === 'output' && blocks[i - 1]?.language !== 'ts')
    expect(alone.map(({ at }) => at)).toEqual([])
  })
})

describe('programs', () => {
  it('in docs are exact copies of files in examples', () => {
    const others = programs.filter((block) => block.page.startsWith('docs/') && exampleOf(block) === undefined)
    expect(
      others.map(({ at }) => at),
      'add each to examples, or copy the example into the page again',
    ).toEqual([])
  })

  it('in tutorials follow a paragraph that names their file', () => {
    const unnamed = programs.filter((block) => {
      if (!block.page.startsWith('docs/tutorials/')) return false
      const paragraph = read(block.page).split(`\n\n\`\`\`ts\n${block.code}`)[0].split('\n\n').at(-1)
      return !paragraph.includes(`\`${basename(exampleOf(block) ?? '')}\``)
    })
    expect(unnamed.map(({ at }) => at)).toEqual([])
  })

  it('in examples are all shown unchanged in a page, or linked from one', () => {
    const manual = pages.map(read).join('\n')
    expect(linkedPrograms.map(({ at }) => at).filter((path) => !manual.includes(`/${path})`))).toEqual([])
  })
})

describe('commands', () => {
  const shown = sessions.flatMap((block) => commandsOf(block).map(({ command }) => ({ at: block.at, command })))
  const isShown = ({ command }: { readonly command: string }): boolean => shown.some((one) => one.command.split('\n').includes(command))

  it.each(shown)('$at: $command is in commands.ts, which says how it is run', ({ command }) => {
    const how = COMMANDS.filter((one) => command.split('\n').includes(one.command))
    expect(how, 'add it to COMMANDS in commands.ts, with what it prints, or with the test that runs it').toHaveLength(1)
  })

  it('of the list are all in a page, and state their expected result', () => {
    expect(COMMANDS.filter((one) => !isShown(one)).map(({ command }) => command)).toEqual([])
    const vague = COMMANDS.filter((one) => one.elsewhere === undefined && one.prints === undefined && one.ends === undefined)
    expect(vague.map(({ command }) => command)).toEqual([])
    for (const { elsewhere } of COMMANDS) if (elsewhere?.includes('/')) expect(existsSync(join(root, elsewhere)), elsewhere).toBe(true)
  })
})

function tests(path: string | undefined): string {
  return path === undefined ? '' : read(path)
}
