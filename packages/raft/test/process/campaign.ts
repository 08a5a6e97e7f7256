/**
 * The long campaign of process kills. It kills one, two or three members of a durable group at once, `--kills` times.
 * It then kills only the leader as often, and then runs as many rounds with a durable server and an in-memory client
 * (`restarts`). For each phase it prints a table row with the median and the longest time until
 * the group continued. Exit code 1 means that a command was lost or applied twice, or that the group did not continue.
 *
 * `node --conditions=@mosaik/source packages/raft/test/process/campaign.ts [--kills 200] [--seed 1] [--transport tls|quic] [--victims any|leader|restarts] [--verbose]`
 */
import { parseArgs } from 'node:util'
import { loopbackOf } from '../../../../tools/test/transports.ts'
import { playKills } from './kills.ts'
import type { KillsOptions, KillsResult } from './kills.ts'
import { playRestarts } from './restarts.ts'

const { values } = parseArgs({
  options: {
    kills: { type: 'string', default: '200' },
    seed: { type: 'string', default: '1' },
    victims: { type: 'string' },
    transport: { type: 'string', default: 'tls' },
    verbose: { type: 'boolean', default: false },
  },
})

const survived: string[] = []

function timesOf(times: readonly number[]): string {
  if (times.length === 0) return 'none'
  const at = (share: number): string => ((times[Math.floor(share * (times.length - 1))] as number) / 1_000).toFixed(2)
  return `${at(0.5)} s, ${at(1)} s (${times.length})`
}

function row(victims: string, result: KillsResult): string {
  const { kills, processes, allAtOnce, stops, acknowledged, unknown, refused, failovers, outages, seconds } = result
  const counts = [kills, processes, allAtOnce, stops, acknowledged, unknown, refused].join(' | ')
  return `| ${victims} | ${values.seed} | ${counts} | ${timesOf(failovers)} | ${timesOf(outages)} | ${Math.round(seconds)} |`
}

async function play(victims: KillsOptions['victims']): Promise<boolean> {
  const options = {
    seed: values.seed,
    listen: loopbackOf(values.transport),
    kills: Number(values.kills),
    victims,
    downtime: 3_000,
    between: 500,
    patience: 60_000,
    retention: 512,
  }
  try {
    const result = await playKills({ ...options, ...(values.verbose && { onKill: (line: string) => console.log(line) }) })
    console.log(row(victims, result))
    survived.push(`${result.kills} kills of ${victims === 'any' ? 'any members' : 'the leader'}`)
    return true
  } catch (error) {
    console.error((error as Error).message)
    return false
  }
}

console.log(
  '| victims | seed | kills | processes | all at once | stops | acknowledged | unknown | refused | fail-over | outage | seconds |',
)
const isWanted = (victims: string): boolean => values.victims === undefined || values.victims === victims
for (const victims of (['any', 'leader'] as const).filter(isWanted)) if (!(await play(victims))) process.exitCode = 1

async function restart(): Promise<boolean> {
  const onRound = (line: string): void => void (values.verbose && console.log(line))
  try {
    const options = {
      seed: values.seed,
      listen: loopbackOf(values.transport),
      rounds: Number(values.kills),
      between: 1_500,
      patience: 60_000,
      onRound,
    }
    const { rounds, acknowledged, unknown, refused, times, seconds } = await playRestarts(options)
    console.log('\n| seed | rounds | acknowledged | unknown | refused | until both have everything | seconds |')
    console.log(`| ${[values.seed, rounds, acknowledged, unknown, refused, timesOf(times), Math.round(seconds)].join(' | ')} |`)
    survived.push(`${rounds} restarts`)
    return true
  } catch (error) {
    console.error((error as Error).message)
    return false
  }
}
if (isWanted('restarts') && !(await restart())) process.exitCode = 1
if (survived.length > 0) console.log(`\nsurvived ${survived.join(', ')}`)
