/** Builds the documentation site into `site/dist/html`. Exits with code 1 if a link is dead. */
import { rmSync, existsSync, globSync, readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { build } from 'vitepress'
import { writeApi } from './api.ts'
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

/** Returns the links and images of the site in `folder` whose file or anchor does not exist. Other hosts are not checked. */
function deadLinks(folder: string): string[] {
  const pages = new Map(
    globSync('**/*.html', { cwd: folder }).map((path) => [`/${path.replaceAll('\\', '/')}`, readFileSync(join(folder, path), 'utf8')]),
  )
  const isDead = (page: string, link: string): boolean => {
    const url = new URL(link, `site://site${page}`)
    if (url.protocol !== 'site:') return false
    const file = decodeURIComponent(url.pathname).replace(/\/$/, '/index.html')
    if (url.hash === '') return !existsSync(join(folder, file))
    return pages.get(file)?.includes(` id="${decodeURIComponent(url.hash.slice(1))}"`) !== true
  }
  return [...pages].flatMap(([page, html]) => {
    const links = new Set(Array.from(html.matchAll(/<(?:a|img)\b[^>]*? (?:href|src)="([^"]*)"/g), ([, link = '']) => link))
    return [...links].filter((link) => isDead(page, link)).map((link) => `${page}: ${link}`)
  })
}
