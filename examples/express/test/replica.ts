import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'

/** A process that prints its URL when it serves. */
export interface WebProcess extends AsyncDisposable {
  readonly url: Promise<string>
  readonly output: string[]
  /** Resolves to the exit code. */
  stop(signal: NodeJS.Signals): Promise<number | null>
}

/** Starts Node. With `hasChildren`, `stop` also reaches the children of a development server. */
export function startWebProcess(
  cwd: string,
  args: readonly string[],
  env: Readonly<Record<string, string>>,
  hasChildren: boolean = false,
): WebProcess {
  const child = spawn(process.execPath, args, { cwd, env: { ...process.env, PORT: '0', ...env }, detached: hasChildren })
  const [output, url, closed] = [[] as string[], Promise.withResolvers<string>(), once(child, 'close')]
  for (const stream of [child.stdout, child.stderr])
    createInterface(stream).on('line', (line) => {
      output.push(line)
      const [found] = /http:\/\/127\.0\.0\.1:\d+/.exec(line) ?? []
      if (found !== undefined) url.resolve(found)
    })
  const stop = async (signal: NodeJS.Signals): Promise<number | null> => {
    if (child.exitCode === null && child.signalCode === null) process.kill((hasChildren ? -1 : 1) * (child.pid as number), signal)
    return (await closed)[0] as number | null
  }
  const kill = (): void => void stop('SIGKILL')
  process.once('exit', kill)
  void closed.then(() => {
    process.off('exit', kill)
    url.reject(new Error(`${args.join(' ')} has ended:\n${output.join('\n')}`))
  })
  url.promise.catch(() => {})
  return { url: url.promise, output, stop, [Symbol.asyncDispose]: async () => void (await stop('SIGKILL')) }
}

/** Logs in to the example, and returns the cookie. */
export async function logIn(url: string, user: string): Promise<string> {
  const response = await fetch(`${url}/login`, { method: 'POST', body: new URLSearchParams({ user }), redirect: 'manual' })
  const text = await response.text()
  if (response.status !== 303) throw new Error(`the login has failed: ${text}`)
  return response.headers.getSetCookie()[0]?.split(';')[0] ?? ''
}
