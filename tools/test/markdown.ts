import { COMMANDS } from './commands.ts'
import type { Command } from './commands.ts'
import { files, read } from './workspace.ts'

/** A fenced block of a page. */
export interface Block {
  /** The block's position as `page:line`. */
  readonly at: string
  readonly page: string
  /** The language named after the opening fence. */
  readonly language: string
  readonly code: string
  /** The expected output: the text of the `output` block that follows this one. */
  readonly output?: string
}

export const pages: readonly string[] = files('**/*.md')

export const blocks: readonly Block[] = pages.flatMap(blocksOf)

export const programs: readonly Block[] = blocks.filter(({ language }) => language === 'ts')

/** The text of each program in `examples`, by path. Tests are excluded. */
const examples: ReadonlyMap<string, string> = new Map(
  files('examples/**/*.ts')
    .filter((path) => !path.endsWith('.test.ts') && !path.includes('/test/'))
    .map((path) => [path, read(path)]),
)

/** The examples that no page shows. The output of each is in its last comment, after `// Prints:`. */
export const linkedPrograms: readonly Block[] = [...examples]
  .filter(([path, code]) => !path.startsWith('examples/express/') && !programs.some((block) => block.code === code))
  .map(([path, code]) => {
    const output = code.split('\n// Prints:\n')[1]?.replaceAll(/^\/\/ /gm, '')
    return { at: path, page: path, language: 'ts', code, ...(output !== undefined && { output }) }
  })

/** Returns the path of the example that a block shows, if any. */
export function exampleOf({ code }: Block): string | undefined {
  for (const [path, text] of examples) if (text === code) return path
  return undefined
}

/** Whether the block is an example that a test or a page's command starts. Such a program need not end by itself. */
export function hasTestOfItsOwn(block: Block): boolean {
  const example = exampleOf(block)
  return (
    example !== undefined &&
    ([`'${example}'`, `start ${example}`].some((text) => TESTS.includes(text)) || COMMANDS.some((command) => starts(command, example)))
  )
}

function starts({ command, folder }: Command, example: string): boolean {
  return command.split(' ').some((word) => (folder === undefined ? word : `examples/${folder}/${word}`) === example)
}

const TESTS = files('examples/**/*.test.ts', 'tools/test/toolchains.ts').map(read).join('\n')

function blocksOf(page: string): readonly Block[] {
  const text = read(page)
  const found = [...text.matchAll(/^(`{3,})([^\n`]*)\n([^]*?)^\1$/gm)].map((match) => ({
    at: `${page}:${text.slice(0, match.index).split('\n').length}`,
    page,
    language: (match[2] ?? '').trim(),
    code: match[3] ?? '',
  }))
  return found.map((block, i) => (found[i + 1]?.language === 'output' ? { ...block, output: found[i + 1]?.code ?? '' } : block))
}
