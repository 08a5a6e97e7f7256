import { existsSync, globSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { join, posix } from 'node:path'
import { pageOf, read, ROOT, writePage } from './paths.ts'

/** The pages that the site has even if no other page links to them. */
const START = ['README.md', 'CHANGELOG.md', 'docs/**/*.md', '{packages,apps}/*/README.md', 'bench/README.md']

/** The page of a folder shows its files if they are at most this large together, and otherwise only their names. */
const MAX_FOLDER_BYTES = 40_000

/** Matches a code block, inline code, or a link. Only a link to a file of the repository has a capture group: its path. */
const CODE_OR_LINK = /^```[^]*?^```$|`[^`]*`|\]\((?![a-z]+:)([^)#\s]+)/gm

const IMAGE = /\.(?:png|svg)$/
const LANGUAGES = new Set(['js', 'json', 'rs', 'sh', 'ts', 'yaml', 'yml'])
const NOT_SEARCHED = '---\nsearch: false\n---\n\n'

/**
 * Copies the repository's Markdown to the site, with every file that it links to. A linked source file or folder gets a
 * page of its own, so the site needs no link to a code host. Returns the links whose target does not exist.
 */
export function copyPages(): string[] {
  const dead: string[] = []
  const paths = new Set(globSync(START, { cwd: ROOT }).map((path) => path.replaceAll('\\', '/')))
  // The loop also visits the paths that it adds.
  for (const path of paths) {
    const follow = (match: string, link: string | undefined): string => {
      if (link === undefined) return match
      let target = posix.join(posix.dirname(path), link).replace(/\/$/, '')
      if (existsSync(join(ROOT, target, 'README.md'))) target = posix.join(target, 'README.md')
      if (existsSync(join(ROOT, target))) paths.add(target)
      else dead.push(`${path}: ${link}`)
      return `](./${posix.relative(posix.dirname(path), sitePath(target))}`
    }
    if (IMAGE.test(path)) writePage(path, readFileSync(join(ROOT, path)))
    else if (path.endsWith('.md')) writePage(sitePath(path), forVitePress(read(path)).replaceAll(CODE_OR_LINK, follow))
    else writePage(sitePath(path), `${NOT_SEARCHED}# \`${path}\`\n\n${isFolder(path) ? folderPage(path) : codeBlock(path)}`)
  }
  return dead
}

function sitePath(path: string): string {
  return IMAGE.test(path) || path.endsWith('.md') ? pageOf(path) : `${path}.md`
}

/** Removes HTML comments, and marks `output` blocks as plain text, because the highlighter knows no such language. */
function forVitePress(markdown: string): string {
  return markdown.replaceAll(/^<!--.*-->$/gm, '').replaceAll(/^```output$/gm, '```text')
}

function isFolder(path: string): boolean {
  return statSync(join(ROOT, path)).isDirectory()
}

function folderPage(folder: string): string {
  const names = readdirSync(join(ROOT, folder)).filter((name) => !/^(?:\.|dist$|node_modules$)/.test(name))
  const paths = names.map((name) => `${folder}/${name}`)
  const bytes = paths.reduce((sum, path) => sum + statSync(join(ROOT, path)).size, 0)
  if (bytes > MAX_FOLDER_BYTES || paths.some(isFolder)) {
    return `This folder of the repository contains:\n\n${names.map((name) => `- \`${name}\`\n`).join('')}`
  }
  return names.map((name) => `## \`${name}\`\n\n${codeBlock(`${folder}/${name}`)}`).join('\n')
}

function codeBlock(path: string): string {
  const extension = posix.extname(path).slice(1)
  // The fence is longer than the fences in the file's own comments.
  return `\`\`\`\`\`${LANGUAGES.has(extension) ? extension : 'text'}\n${read(path).trimEnd()}\n\`\`\`\`\`\n`
}
