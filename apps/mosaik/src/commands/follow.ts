/** `mosaik backup DIR --follow`. */
import { Option, type Run } from '@mosaik/cli'
import { systemDisk } from '@mosaik/core/system'
import { connectToNetwork } from '../connect.ts'
import { runArchiver } from '../data/history/driver/archiver.ts'
import { MOMENT_MS } from '../data/history/logic/moments.ts'
import { invalidOption } from '../errors.ts'
import { createScreen } from '../terminal/screen.ts'
import { sanitize } from '../terminal/text.ts'
import { durationFlag } from './actions.ts'
import type { SharedFlags } from './backup-shared.ts'

const DAY_MS = 86_400_000
const DEFAULTS = { keep: 7 * DAY_MS, baseEvery: DAY_MS }
/** A shorter time would keep the replicas busy with copies, ms. */
const MIN_MS = 1_000
const GAP_REMAINS = `the seconds in which it was not saved remain a gap, which "mosaik history" lists if it exceeds ${MOMENT_MS / 1_000} s`

export interface FollowFlags {
  readonly follow?: boolean
  readonly keep?: number
  readonly baseEvery?: number
}

export const followFlags = (): readonly Option[] => [
  new Option('--follow', 'keep running, and save every second into the directory <file>; see mosaik history').conflicts('stale'),
  new Option('--keep <time>', 'with --follow: how far back the directory reaches (default: 7d)').argParser(durationFlag),
  new Option('--base-every <time>', 'with --follow: longest time between two whole copies (default: 1d)').argParser(durationFlag),
]

export function checkFollowFlags({ file, follow, keep, baseEvery }: SharedFlags & FollowFlags): void {
  if (follow !== true && (keep ?? baseEvery) !== undefined) throw invalidOption('--keep and --base-every need --follow')
  if (follow === true && file === '-') throw invalidOption('--follow needs a directory, and cannot write to the standard output')
  if (Math.min(keep ?? MIN_MS, baseEvery ?? MIN_MS) < MIN_MS) throw invalidOption('--keep and --base-every must be at least 1s')
}

export async function follow(run: Run<SharedFlags & FollowFlags>): Promise<void> {
  const { options, output, signal } = run
  const { file: directory, only, exclude, keep = DEFAULTS.keep, baseEvery = DEFAULTS.baseEvery } = options
  const screen = createScreen(output, options)
  using client = await connectToNetwork(run, 'acting')
  const keys = { secrets: options.collectionSecret, groupSecrets: options.groupSecret }
  const onSaved = (title: string, isAfterGap: boolean): void => {
    const gap = isAfterGap ? `; ${GAP_REMAINS}` : ''
    screen.note(`the ${title} is saved to ${sanitize(directory)} every second${gap}`)
    output.value({ saved: title })
  }
  await runArchiver(client, { disk: systemDisk, directory, only, exclude, ...keys, keep, baseEvery, signal, onSaved })
}
