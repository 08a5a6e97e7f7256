import { existsSync, globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** Returns the links and images of the site in `folder` whose file or anchor does not exist. Other hosts are not checked. */
export function deadLinks(folder: string): string[] {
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
