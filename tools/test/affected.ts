/** Finds the test files that a change can affect, from the paths and packages that each file names. */
import { posix } from 'node:path'

export interface Repository {
  /** The paths of all files, from the root. */
  readonly paths: readonly string[]
  read(path: string): string
  /** The source file of each entry point of the workspace, such as `@mosaik/core/system`. */
  readonly entryPoints: ReadonlyMap<string, string>
}

const CODE = /\.[cm]?[jt]sx?$/
const COMMENT = /^\s*(?:\/?\*|\/\/).*$/gm
const PATH_OR_PACKAGE = /(?<=(?:from |import[ (]|require\(|resolve\()')@?mosaik[\w./-]*|(?<![\w./-])[\w./-]+\.\w+/g
const TEST = /\.test\.ts$/
/** The pages, and the code that their programs and commands run. The tests in `tools` and `examples` find these by patterns. */
const DOCUMENTED = /\.md$|^(?:docs|examples|monitoring)\/|^(?:packages|apps)\/[^/]+\/(?!test\/)/
/** The configuration of the workspace, of a package, or of the test runner. */
const CONFIGURATION = /^[^/]+(?<!\.md)$|\/package\.json$|^tools\/build\/|^tools\/test\/(?:setup|bundle|pool)[^./]*\.ts$/

/** Returns the test files that the `changed` files can affect. In doubt, a test file is included. */
export function affectedTests(changed: readonly string[], repository: Repository): string[] {
  const tests = repository.paths.filter((path) => TEST.test(path))
  if (changed.some((path) => CONFIGURATION.test(path))) return tests

  const users = usersOf(repository, changed)
  const affected = new Set(changed)
  for (const path of changed) {
    // A test may compute the path of a fixture or of a child program, so all tests of that package count as its users.
    const isNamed = CODE.test(path) && (TEST.test(path) || users.has(path))
    if (!isNamed) for (const test of tests) if (packageOf(test) === packageOf(path)) affected.add(test)
  }
  for (const path of affected) for (const user of users.get(path) ?? []) affected.add(user)

  const isDocumented = changed.some((path) => DOCUMENTED.test(path) && !TEST.test(path))
  const checksWorkspace = (path: string): boolean => /^tools\/test\/[^./]+\.test\.ts$/.test(path) && changed.length > 0
  return tests.filter((path) => affected.has(path) || checksWorkspace(path) || (isDocumented && /^(?:tools|examples)\//.test(path)))
}

/** Returns, for each file, the files of code that import it or contain its path. */
function usersOf({ paths, read, entryPoints }: Repository, changed: readonly string[]): ReadonlyMap<string, readonly string[]> {
  const known = new Set([...paths, ...changed]) // A changed file may have been deleted.
  const users = new Map<string, string[]>()
  for (const user of paths.filter((path) => CODE.test(path))) {
    const code = read(user).replaceAll(COMMENT, '')
    for (const name of new Set(code.match(PATH_OR_PACKAGE))) {
      if (name.endsWith('.md') && user.includes('/src/')) continue // A message that names a page does not depend on it.
      const candidates = [entryPoints.get(name), posix.join(posix.dirname(user), name), name.replace(/^\//, '')]
      for (const path of candidates) if (path !== undefined && known.has(path)) users.getOrInsert(path, []).push(user)
    }
  }
  return users
}

function packageOf(path: string): string | undefined {
  return /^(?:(?:packages|apps)\/)?[^/]+/.exec(path)?.[0]
}
