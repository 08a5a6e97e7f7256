import { globSync } from 'node:fs'
import { posix } from 'node:path'
import type { DefaultTheme } from 'vitepress'
import { entryPoints, pageOf, read, ROOT } from './paths.ts'

type Item = DefaultTheme.SidebarItem

/** Returns the manual's sidebar: the sections of `docs/README.md`, and then the pages that it does not list one by one. */
export function manualSidebar(): Item[] {
  const [, ...sections] = read('docs/README.md').split(/^## /m)
  return [
    ...sections.map((section) => ({ text: section.slice(0, section.indexOf('\n')), collapsed: false, items: linksOf(section) })),
    group('Protocol', 'docs/protocol/*.md'),
    group('Packages', 'packages/*/README.md'),
    group('Programs', 'apps/*/README.md'),
  ]
}

export function apiSidebar(): Item[] {
  return [{ text: 'API reference', link: '/api/', items: entryPoints().map(({ name, page }) => item(name, page)) }]
}

function linksOf(section: string): Item[] {
  return Array.from(section.matchAll(/\[(.)(.*?)\]\((.+?)\)/g), ([, initial = '', rest = '', path = '']) =>
    item(initial.toUpperCase() + rest, posix.join('docs', path)),
  )
}

function group(text: string, pattern: string): Item {
  const paths = globSync(pattern, { cwd: ROOT }).map((path) => path.replaceAll('\\', '/'))
  const title = (path: string): string => /^# (.*)/m.exec(read(path))?.[1]?.replaceAll('`', '') ?? path
  return { text, collapsed: true, items: paths.toSorted().map((path) => item(title(path), path)) }
}

function item(text: string, path: string): Item {
  return { text, link: `/${pageOf(path).replace(/(?:(?<=\/)index)?\.md$/, '')}` }
}
