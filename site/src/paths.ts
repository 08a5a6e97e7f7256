import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

/** The root of the repository. */
export const ROOT: string = fileURLToPath(new URL('../..', import.meta.url))

/** The generated Markdown that VitePress reads. Its layout is that of the repository. */
export const PAGES: string = join(ROOT, 'site/dist/pages')

/** The finished site. */
export const HTML: string = join(ROOT, 'site/dist/html')

/** Reads a file by its path in the repository. */
export function read(path: string): string {
  return readFileSync(join(ROOT, path), 'utf8')
}

/** Writes a file below `PAGES`. */
export function writePage(path: string, content: string | Uint8Array): void {
  mkdirSync(dirname(join(PAGES, path)), { recursive: true })
  writeFileSync(join(PAGES, path), content)
}

/** Returns the path of a Markdown file on the site, where a README is its folder's index. */
export function pageOf(path: string): string {
  return path.replace(/(?<=^|\/)README\.md$/, 'index.md')
}

/** The entry points of the package `mosaik`: the name to import, the source file, and the page of the API reference. */
export function entryPoints(): { name: string; source: string; page: string }[] {
  const { exports } = JSON.parse(read('package.json')) as { exports: Record<string, string | { '@mosaik/source': string }> }
  return Object.entries(exports).flatMap(([path, target]) => {
    const name = path.replace('.', 'mosaik')
    return typeof target === 'string' ? [] : [{ name, source: target['@mosaik/source'], page: `api/${name.replaceAll('/', '.')}.md` }]
  })
}
