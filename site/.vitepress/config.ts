import { defineConfig } from 'vitepress'
import type { MarkdownRenderer } from 'vitepress'
import { apiSidebar, manualSidebar } from '../src/navigation.ts'
import { HTML, PAGES } from '../src/paths.ts'

/** Returns the anchor that GitHub gives a heading, so that one link works in the repository and on the site. */
function slugify(heading: string): string {
  return heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}\s_-]/gu, '')
    .replaceAll(' ', '-')
}

/** Gives each table cell its column's heading as `data-column`, which the style sheet shows on narrow screens. */
function labelCells(md: MarkdownRenderer): void {
  md.core.ruler.push('label-cells', ({ tokens }) => {
    let headings: string[] = []
    let column = 0
    for (const [i, token] of tokens.entries()) {
      if (token.type === 'table_open') headings = []
      if (token.type === 'tr_open') column = 0
      if (token.type === 'th_open') headings.push(tokens[i + 1]?.children?.map(({ content }) => content).join('') ?? '')
      const heading = token.type === 'td_open' ? headings[column++] : undefined
      if (heading) token.attrSet('data-column', heading)
    }
  })
}

const highlighted = new Map<string, string>()

/** Keeps each highlighted block. VitePress renders a page and its search index for the client, and again for the server. */
function highlightOnce({ options }: MarkdownRenderer): void {
  const { highlight } = options
  options.highlight = (...block) => {
    const key = JSON.stringify(block)
    const html = highlighted.get(key) ?? highlight?.(...block) ?? ''
    highlighted.set(key, html)
    return html
  }
}

export default defineConfig({
  title: 'Mosaik',
  description: 'A library for self-organizing distributed systems in trusted networks, for Node',
  head: [['link', { rel: 'icon', href: 'data:,' }]],
  srcDir: PAGES,
  outDir: HTML,
  cacheDir: 'dist/cache',
  metaChunk: true,
  ignoreDeadLinks: true, // `src/links.ts` checks links and anchors in the finished site
  markdown: {
    // The pages are plain Markdown, so `<T>`, `{ a }` and `{{ a }}` are text, and not Vue's or VitePress's syntax.
    html: false,
    attrs: { leftDelimiter: '{%', rightDelimiter: '%}' }, // only the API reference uses attributes, for its anchors
    config(md) {
      labelCells(md)
      highlightOnce(md)
      md.renderer.rules.code_inline = (tokens, i) => `<code v-pre>${md.utils.escapeHtml(tokens[i]?.content ?? '')}</code>`
    },
    anchor: { slugify },
  },
  transformPageData({ relativePath, frontmatter }) {
    if (relativePath.startsWith('api/')) frontmatter['pageClass'] = 'api'
  },
  vite: { build: { chunkSizeWarningLimit: 4000 } }, // in kB; the search index is one large chunk, which is loaded on demand
  themeConfig: {
    nav: [
      { text: 'Manual', link: '/docs/' },
      { text: 'API', link: '/api/', activeMatch: '^/api/' },
      { text: 'Glossary', link: '/docs/glossary' },
      { text: 'Changelog', link: '/CHANGELOG' },
    ],
    sidebar: { '/api/': apiSidebar(), '/': manualSidebar() },
    outline: [2, 3],
    search: {
      provider: 'local',
      options: {
        detailedView: true,
        // An option has a heading in every interface that has it, so the API reference would otherwise bury the manual.
        miniSearch: { searchOptions: { boostDocument: (id: string) => (id.startsWith('/api/') ? 0.4 : 1) } },
      },
    },
  },
})
