/** Resolves the relative links of Markdown pages, in the repository or in an unpacked package. */
import { existsSync, globSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

export interface Link {
  readonly page: string
  /** The link's destination as the page has it. */
  readonly target: string
  /** The file or folder that the link points to. For a folder with a README, it is the README. */
  readonly file: string
}

/** Returns the relative links and pictures of a page. `page` and each link's `file` are relative to `directory`. */
export function linksOf(directory: string, page: string): readonly Link[] {
  const targets = Array.from(proseOf(directory, page).matchAll(/\]\((?![a-z]+:)([^)\s]+)\)/g), ([, target = '']) => target)
  return targets.map((target) => {
    const [path = ''] = target.split('#')
    const file = path === '' ? page : join(dirname(page), path)
    const readme = join(file, 'README.md')
    return { page, target, file: existsSync(join(directory, readme)) ? readme : file }
  })
}

/** Returns each link whose file or heading is missing from `directory`, as `page: target`. By default, all pages there are checked. */
export function deadLinks(directory: string, pages: readonly string[] = globSync('**/*.md', { cwd: directory })): readonly string[] {
  const isDead = ({ target, file }: Link): boolean => {
    const [, anchor] = target.split('#')
    return !existsSync(join(directory, file)) || (anchor !== undefined && !anchorsOf(directory, file).includes(anchor))
  }
  return pages.flatMap((page) => linksOf(directory, page).filter(isDead)).map(({ page, target }) => `${page}: ${target}`)
}

/** Returns the text of a page without its code blocks. */
export function proseOf(directory: string, page: string): string {
  return readFileSync(join(directory, page), 'utf8').replaceAll(/^```[^]*?^```$/gm, '')
}

/** Returns the anchors that GitHub gives the headings of a page. */
function anchorsOf(directory: string, page: string): readonly string[] {
  return Array.from(proseOf(directory, page).matchAll(/^#+ (.*)$/gm), ([, text = '']) =>
    text
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}\s_-]/gu, '')
      .replaceAll(' ', '-'),
  )
}
