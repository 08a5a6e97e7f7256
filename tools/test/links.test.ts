import { existsSync, globSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, it } from 'vitest'
import { deadLinks, linksOf, proseOf } from './links.ts'
import { pages } from './markdown.ts'
import { manifest, root } from './workspace.ts'

const links = pages.flatMap((page) => linksOf(root, page))

it('pages link only to files and headings that exist', { tags: ['slow'] }, () => {
  expect(links.length).toBeGreaterThan(100)
  expect(deadLinks(root, pages)).toEqual([])
})

it('every page of docs can be reached from the README or the repository map', () => {
  const reached = new Set(['README.md', 'AGENTS.md'])
  for (const page of reached) for (const link of links) if (link.page === page) reached.add(link.file)
  expect(pages.filter((page) => page.startsWith('docs/') && !reached.has(page))).toEqual([])
})

// `install.process.test.ts` checks the real package. This test predicts the result without a build.
it('the pages of the package mosaik link only to files that it has', () => {
  const patterns = ['README.md', 'LICENSE', 'package.json', ...manifest('.').files]
  const included = patterns.filter((pattern) => !pattern.startsWith('!'))
  const excluded = patterns.filter((pattern) => pattern.startsWith('!')).map((pattern) => pattern.slice(1))
  const [inside, outside] = [included, excluded].map((each) => globSync(each, { cwd: root }))
  const isBelow = (paths, file) => paths.some((path) => `${file}/`.startsWith(`${path}/`))
  const isPacked = (file) => isBelow(inside, file) && !isBelow(outside, file)
  expect(
    links.filter(({ page, file }) => isPacked(page) && !isPacked(file)).map(({ page, target }) => `${page}: ${target}`),
    'add a linked page for users to "files" in package.json, and name any other file by its path in backticks instead of a link',
  ).toEqual([])
})

it('the sources that pages name by their paths exist', () => {
  const missing = pages.flatMap((page) => {
    // A path starts at the repository's root. Outside the manual, it can also start at the `src` beside the page.
    const starts = `apps|bench|examples|packages|tools${page.startsWith('docs/') ? '' : '|src'}`
    return Array.from(proseOf(root, page).matchAll(new RegExp(`\`((?:${starts})/[\\w./-]+)\``, 'g')), ([, path]) => path)
      .filter((path) => !existsSync(join(root, path.startsWith('src/') ? dirname(page) : '', path)))
      .map((path) => `${page}: ${path}`)
  })
  expect(missing).toEqual([])
})
