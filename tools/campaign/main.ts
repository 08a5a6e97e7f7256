/**
 * `pnpm campaign [--minutes N] [--only PART,…] [--seed N]` spends the given time on the checks that are too long or
 * too random for CI.
 *
 * Exit codes: 0 every part that ran passed; 1 a part failed, or the campaign was interrupted; 2 bad arguments.
 */
import { HELP, readArguments } from './arguments.ts'
import type { Wanted } from './arguments.ts'
import { textOf } from './parts.ts'
import { follow } from './plan.ts'
import { run } from './run.ts'
import { minutesOf, summaryOf } from './summary.ts'
import type { Done } from './summary.ts'

async function campaign({ seconds: total, seed, parts }: Wanted): Promise<number> {
  const interruption = new AbortController()
  for (const name of ['SIGINT', 'SIGTERM']) process.once(name, () => interruption.abort(`interrupted by ${name}`))
  console.log(`campaign of ${minutesOf(total)} with --seed ${seed}`)
  const done: Done[] = []
  let spent = 0
  const secondsLeft = (): number => (interruption.signal.aborted ? 0 : total - spent)
  const omitted = await follow(parts, secondsLeft, async ({ part, seconds }) => {
    const command = part.command(seconds, seed)
    console.log(`\n${part.name}, about ${minutesOf(seconds)}: ${textOf(command)}`)
    const limit = 3 * seconds + 600 // only catches hangs
    const hang = new AbortController()
    const timer = setTimeout(() => hang.abort(`stopped after ${minutesOf(limit)}`), limit * 1_000)
    const began = performance.now()
    const result = await run(command, AbortSignal.any([interruption.signal, hang.signal]))
    clearTimeout(timer)
    const took = (performance.now() - began) / 1_000
    spent += took
    done.unshift({ ...result, part, command, seconds: took })
  })
  console.log(['', `covered in ${minutesOf(spent)} with --seed ${seed}:`, ...summaryOf(done, omitted)].join('\n'))
  return done.some(({ failure }) => failure !== undefined) ? 1 : 0
}

async function main(): Promise<number> {
  let wanted: Wanted
  try {
    wanted = readArguments(process.argv.slice(2))
  } catch (error) {
    console.error(`${(error as Error).message}\n${HELP}`)
    return 2
  }
  return campaign(wanted)
}

process.exitCode = await main()
