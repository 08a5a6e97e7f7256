import { existsSync } from 'node:fs'
import { isAbsolute } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import type { RunningJob } from '@mosaik/collections'
import { MosaikError } from '@mosaik/core'
import { check, optionNames, warnUnknownOptions, withoutContext } from '@mosaik/core/internal'
import { systemLogger } from '@mosaik/core/system'
import type { JobThreads } from './job-threads.ts'

/** Options of `inThreads`. */
export interface ThreadOptions {
  /** Maximum number of threads, 1 to 1 024, each of which runs one job at a time. Default 1. */
  threads?: number
}

const NAMES = optionNames<ThreadOptions>('inThreads', { threads: true }, { concurrency: 'threads' })

/**
 * Returns a handler for a WorkQueue's `work` that runs the default export of a module in worker threads, so that it may
 * compute for long without blocking the node. The export takes a `RunningJob`, like any handler.
 *
 * ```ts
 * jobs.work(inThreads(new URL('./resize.ts', import.meta.url), { threads: 4 }), { timeout: '5m' })
 * ```
 *
 * When the job's signal aborts, its thread ends within 100 ms. A thread that throws or exits fails only its attempt.
 * A thread that runs out of memory, or crashes in native code, can end the whole process.
 * Threads start on demand, end after 30 s without a job, and do not keep the process alive meanwhile.
 *
 * `url` is a `file:` URL or an absolute path. Throws `ERR_INVALID_OPTION` if there is no such file, and
 * `ERR_UNSUPPORTED` if a bundler has copied Mosaik into the program.
 */
export function inThreads<T = unknown, R = unknown>(url: URL | string, options?: ThreadOptions): (job: RunningJob<T>) => Promise<R> {
  const href = moduleUrl(url)
  const threads = check.integer('threads', check.options('options', options).threads, { min: 1, max: 1_024, default: 1 })
  warnUnknownOptions(systemLogger, NAMES, options)
  const main = threadMain()
  let pool: Promise<JobThreads> | undefined
  const handler = async (job: RunningJob<T>): Promise<R> => {
    pool ??= withoutContext(async () => new (await import('./job-threads.ts')).JobThreads(main, href, threads))
    return (await (await pool).run(job)) as R
  }
  return Object.assign(handler, { concurrency: threads })
}

function moduleUrl(given: URL | string): string {
  const text = given instanceof URL ? given.href : check.text<string>('url', given)
  const url = isAbsolute(text) ? pathToFileURL(text) : URL.parse(text)
  const invalid = (why: string): Error =>
    new MosaikError('ERR_INVALID_OPTION', `url is ${JSON.stringify(text)}, ${why}; use new URL('./handler.js', import.meta.url)`, {
      value: given,
    })
  if (url?.protocol !== 'file:') throw invalid('which is neither a file: URL nor an absolute path')
  const path = fileURLToPath(url)
  // Loaders such as tsx find `handler.ts` under the name of its output.
  if (![path, path.replace(/js$/, 'ts')].some((file) => existsSync(file))) throw invalid('but there is no such file')
  return url.href
}

/** Returns the path of the threads' entry point, as seen from the sources, from a build's chunk or from its entry file. */
function threadMain(): string {
  // Tracers such as @vercel/nft find only paths that are written out. `import.meta` is empty in a CommonJS bundle.
  const built = [`${import.meta.dirname}/thread-main.js`, `${import.meta.dirname}/chunks/thread-main.js`]
  const path = [`${import.meta.dirname}/thread-main.ts`, ...built].find((each) => isAbsolute(each) && existsSync(each))
  if (path !== undefined) return path
  throw new MosaikError(
    'ERR_UNSUPPORTED',
    'inThreads cannot find the file thread-main.js of mosaik; mark mosaik as external in your bundler',
  )
}
