import { files, read } from './workspace.ts'

const tests = files('{packages,apps}/*/test/**/*.test.ts', 'examples/*.test.ts', 'tools/**/*.test.ts')
const named = (pattern: RegExp): string[] => tests.filter((path) => pattern.test(path))

/** Test files by Vitest project. The suffix of a file decides; CONTRIBUTING.md describes the tiers. */
export const PROJECTS: Readonly<Record<'deterministic' | 'isolated' | 'smoke' | 'demo' | 'long' | 'system' | 'campaign', string[]>> = {
  deterministic: named(/\/[^./]+\.test\.ts$/),
  isolated: named(/\.isolated\.test\.ts$/),
  smoke: named(/(?<!\/demo)\.smoke\.test\.ts$/),
  demo: named(/\/demo\.smoke\.test\.ts$/),
  long: named(/\.long\.test\.ts$/),
  system: named(/\.(?:net|process|nat)\.test\.ts$/),
  campaign: named(/\.campaign\.test\.ts$/),
}

/** Returns the test files that contain bounds on real time. The campaign runs them again, with the bounds checked. */
export function filesWithLatencyBounds(): string[] {
  return tests.filter((path) => /^import .*\b(?:latencyBound|CHECKS_LATENCY)\b/m.test(read(path)))
}

/** Returns the test files that have a quick and a full size, or a test with the tag `campaign`. The campaign runs them again at full size. */
export function sizedFiles(): string[] {
  return tests.filter(
    (path) => /^import .*\bsized\b|\btags: \['campaign'\]|@module-tag campaign\b/m.test(read(path)) || path.includes('/sim/test/seeds/'),
  )
}

/** Returns those of the files that have a test with the tag `slow`. */
export function withSlowTests(paths: readonly string[]): string[] {
  return paths.filter((path) => /\btags: \['slow'\]|@module-tag slow\b/.test(read(path)))
}

/** Returns the tests of how collections behave. The projects `database` and `client` run them again, in those forms. */
export function filesInForm(form: string): string[] {
  // These files are about what members hand over and report in a merge, in which a client has no part.
  const ofMembers = /\/(?:contribution|displaced)\.test/
  // `time.test.ts` defines a kind of its own, which no database knows.
  return PROJECTS.deterministic.filter(
    (path) =>
      /^packages\/collections\/test\/(?:group|jobs|map)\/(?!time\.)|\/every-command\./.test(path) &&
      !(form === 'client' && ofMembers.test(path)),
  )
}
