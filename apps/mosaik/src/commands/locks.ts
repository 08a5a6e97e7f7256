import { once } from 'node:events'
import { constants } from 'node:os'
import { Option, type ProgramCommand } from '@mosaik/cli'
import { type HeldLock, type LocksWriter, MosaikError } from '@mosaik/node'
import { spawn } from 'cross-spawn'
import { allDetailsOf, nodeName } from '../data/collections/details.ts'
import { quoted, sanitize } from '../terminal/text.ts'
import { actionCommand, type ActionFlags, type ActionRun, durationFlag } from './actions.ts'
import { endCommand } from './end-command.ts'

interface Flags {
  readonly shared?: boolean
  readonly timeout?: number
}

type LocksRun = ActionRun<LocksWriter, Flags>

/** The exit codes of `run` that are not the command's own. The last two are those of a shell. */
const [NOT_ACQUIRED, LOST, NOT_EXECUTABLE, NOT_FOUND] = [124, 125, 126, 127]

class ExitError extends Error {
  readonly exitCode: number

  constructor(exitCode: number, message: string) {
    super(message)
    this.exitCode = exitCode
  }
}

const command = actionCommand<LocksWriter, Flags>({
  kind: 'locks',
  description: 'Shows who holds and waits for locks, or runs a command under a lock',
  flags: [
    new Option('--shared', 'share the lock with other holders that also share it'),
    new Option('--timeout <time>', 'longest wait for the lock, like 10s; 0 does not wait; default: no limit').argParser(durationFlag),
  ],
  actions: {
    ls: { usage: '[LOCK]', run: listLocks },
    run: { usage: 'LOCK -- COMMAND…', flags: ['shared', 'timeout'], isLive: () => true, run: runLocked },
  },
})

export const locks: ProgramCommand<ActionFlags & Flags> = {
  ...command,
  main: (run) =>
    command.main(run).catch((cause: unknown) => {
      // A program that is stopped exits with 0, which a script would take for the success of the command.
      if (run.options.action !== 'run' || !run.signal.aborted || cause instanceof ExitError) throw cause
      throw new MosaikError('ERR_INTERRUPTED', 'stopped before the command was started', { cause })
    }),
  exitCodeOf: (error) => (error instanceof ExitError ? error.exitCode : undefined),
}

function listLocks({ handle, client, options, output, screen }: LocksRun): void {
  const [wanted] = options.words
  const requests = (allDetailsOf(client, handle).locks?.requests ?? []).filter(({ lock }) => wanted === undefined || lock === wanted)
  const listed = requests.map((request) => ({ ...request, state: request.token === undefined ? 'waiting' : 'holding' }))
  for (const request of listed) output.value(request)
  if (listed.length === 0) return screen.line(wanted === undefined ? 'no lock is held' : `${quoted(wanted)} is free`)
  screen.table(
    [{ title: 'LOCK', min: 12 }, { title: 'STATE' }, { title: 'NODE', min: 12 }, { title: 'MODE' }, { title: 'TOKEN', align: 'right' }],
    listed.map(({ lock, state, peer, mode, token }) => [lock, state, nodeName(client, peer), mode, String(token ?? '')].map(sanitize)),
  )
}

async function runLocked(run: LocksRun): Promise<void> {
  const { options, output, signal } = run
  const [name = '', file = '', ...args] = options.words
  await using lock = await acquire(run, name)
  const stop = AbortSignal.any([signal, lock.signal])
  stop.throwIfAborted()
  output.value({ lock: name, mode: lock.mode, token: lock.token })
  const child = spawn(file, args, { stdio: 'inherit', env: { ...process.env, MOSAIK_LOCK_TOKEN: String(lock.token) } })
  using ending = new DisposableStack()
  let ended: Promise<void> | undefined
  const terminate = (): void => void (ended = endCommand(child))
  stop.addEventListener('abort', terminate)
  ending.defer(() => stop.removeEventListener('abort', terminate))
  const [code, endedBy] = (await once(child, 'exit').catch((error: NodeJS.ErrnoException) => {
    throw new ExitError(error.code === 'ENOENT' ? NOT_FOUND : NOT_EXECUTABLE, `${quoted(file)} cannot be started: ${error.message}`)
  })) as [number | null, NodeJS.Signals]
  await ended
  if (lock.signal.aborted && !signal.aborted)
    throw new ExitError(LOST, `the lock ${quoted(name)} was lost while ${quoted(file)} ran: ${(lock.signal.reason as Error).message}`)
  if (code === null) throw new ExitError(128 + constants.signals[endedBy], `${quoted(file)} was ended by ${endedBy}`)
  if (code !== 0) throw new ExitError(code, `${quoted(file)} exited with code ${code}`)
}

async function acquire({ handle, options: { shared, timeout }, signal }: LocksRun, name: string): Promise<HeldLock> {
  const options = { mode: shared === true ? 'shared' : 'exclusive', signal } as const
  if (timeout === undefined) return handle.acquire(name, options)
  const lock = await (timeout === 0
    ? handle.tryAcquire(name, options)
    : handle.acquire(name, { ...options, timeout }).catch((error: unknown) => {
        if (!MosaikError.is(error, 'ERR_TIMEOUT')) throw error
      }))
  if (lock) return lock
  throw new ExitError(
    NOT_ACQUIRED,
    `the lock ${quoted(name)} was not granted ${timeout === 0 ? 'at once' : `within ${timeout} ms`}, so the command was not started`,
  )
}
