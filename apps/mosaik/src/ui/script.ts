import { existsSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

/** Path of the web page's bundled script, which the build writes next to this module. */
const BUILT = fileURLToPath(new URL('page.js', import.meta.url))

/**
 * Returns a function that loads the page's script. A source checkout has no prebuilt bundle, so there the first call
 * builds one.
 */
export function pageScript(): () => Promise<string> {
  let script: Promise<string> | undefined
  return () => (script ??= existsSync(BUILT) ? Promise.resolve(readFileSync(BUILT, 'utf8')) : bundled())
}

async function bundled(): Promise<string> {
  const builder = new URL('../../page/bundle.ts', import.meta.url).href
  const { bundlePage } = (await import(builder)) as { bundlePage(): Promise<string> }
  return bundlePage()
}
