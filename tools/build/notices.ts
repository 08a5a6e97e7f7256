import { readFileSync } from 'node:fs'
import type { Plugin, RolldownPluginOption } from 'rolldown'
import { parseSync } from 'rolldown/utils'
import type licensePlugin from 'rollup-plugin-license'
import type { Dependency } from 'rollup-plugin-license'

const NOTICE = /copyright|©|\(c\) +[\dA-Z]|@license|@preserve|\blicen[sc]e(?::|d under)|public domain/i
/** Matches a script of a dependency, and captures the package's name. */
const DEPENDENCY = /.*\/node_modules\/((?:@[^/]+\/)?[^/]+)\/.*\.[cm]?js$/

const PREFACE = `This file lists the packages that the bundle contains, with their licence files and the notices in their sources.
A package that ships no licence file is under the standard text of the licence that it names.`

/**
 * Returns plugins that write the licences of all bundled packages to `file`, with the notices that bundling removes from
 * their sources. The caller imports `license`, because an install from git leaves out the dependencies of `tools`.
 */
export function withNotices(license: typeof licensePlugin, file: string): RolldownPluginOption {
  const notices = new Map<string, Set<string>>()
  const collector: Plugin = {
    name: 'source-notices',
    renderChunk(_, { moduleIds }) {
      for (const id of moduleIds) {
        const [, name] = DEPENDENCY.exec(id.replaceAll('\\', '/')) ?? []
        if (name !== undefined) notices.set(name, new Set([...(notices.get(name) ?? []), ...noticesIn(id)]))
      }
    },
  }
  const entryOf = (dependency: Dependency): string => {
    const found = [...(notices.get(dependency.name ?? '') ?? [])]
    return [dependency.text(), ...(found.length > 0 ? ['Notices in the sources:\n===', ...found] : [])].join('\n\n')
  }
  const template = (dependencies: Dependency[]): string => `${[PREFACE, ...dependencies.map(entryOf)].join('\n\n---\n\n')}\n`
  return [collector, license({ thirdParty: { output: { file, template } } })]
}

/** Returns the legal comments of a script. Line comments that follow each other count as one. */
function noticesIn(file: string): string[] {
  const code = readFileSync(file, 'utf8')
  if (!NOTICE.test(code)) return []
  const spans: { start: number; end: number }[] = []
  for (const { type, start, end } of parseSync(file, code).comments) {
    const last = spans.at(-1)
    if (type === 'Line' && last !== undefined && /^\r?\n[ \t]*$/.test(code.slice(last.end, start))) last.end = end
    else spans.push({ start, end })
  }
  return spans.map(({ start, end }) => code.slice(start, end)).filter((comment) => NOTICE.test(comment))
}
