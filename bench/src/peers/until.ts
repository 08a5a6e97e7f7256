import type { ChildProcess } from 'node:child_process'

const WAIT_MS = 30_000
const PAUSE_MS = 10

/** Calls `ask` until it returns a value, and ignores its errors. Rejects after 30 s with an error that names `what`. */
export async function until<T>(what: string, ask: () => Promise<T | undefined>): Promise<T> {
  const deadline = performance.now() + WAIT_MS
  for (;;) {
    const answer = await ask().catch(() => undefined)
    if (answer !== undefined) return answer
    if (performance.now() > deadline) throw new Error(`timed out after ${WAIT_MS / 1_000} s waiting for ${what}`)
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS))
  }
}

export async function ended(child: ChildProcess): Promise<void> {
  if (child.exitCode === null && child.signalCode === null) await new Promise((resolve) => child.once('exit', resolve))
}
