/** Builds the documentation site into `site/dist/html`. Exits with code 1 if a link is dead. */
import { rmSync } from 'node:fs'
import { join, relative } from 'node:path'
import { build } from 'vitepress'
import { writeApi } from './api.ts'
import { deadLinks } from './links.ts'
import { copyPages } from './pages.ts'
import { HTML, PAGES, ROOT } from './paths.ts'

function failOn(dead: readonly string[]): void {
  if (dead.length === 0) return
  console.error(`These links lead to a file or heading that does not exist:\n${dead.map((link) => `  ${link}`).join('\n')}`)
  process.exit(1)
}

rmSync(PAGES, { recursive: true, force: true })
failOn(copyPages())
await writeApi()
await build(join(ROOT, 'site'))
failOn(deadLinks(HTML))
console.log(`The site is in ${relative(ROOT, HTML)}. Serve that folder with any web server.`)
