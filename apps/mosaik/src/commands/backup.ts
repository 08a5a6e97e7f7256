import { Argument, Option, type ProgramCommand, type Run } from '@mosaik/cli'
import { MosaikError } from '@mosaik/node'
import { connectToNetwork } from '../connect.ts'
import { readEarlier } from '../data/backup/absent.ts'
import { saveCollections } from '../data/backup/save.ts'
import type { SaveOptions } from '../data/backup/saver.ts'
import { collectionTitle } from '../data/backup/selection.ts'
import { listed, writeBackup } from '../data/backup/write.ts'
import { CONFLICT_STEPS } from '../monitor/advice.ts'
import { sanitize } from '../terminal/text.ts'
import { formatCount } from '../terminal/units.ts'
import {
  checkBinaryOutput,
  countOf,
  createProgress,
  factsOf,
  failIfStopped,
  type Saved,
  type SharedFlags,
  sharedFlags,
} from './backup-shared.ts'
import { checkFollowFlags, follow, type FollowFlags, followFlags } from './follow.ts'

type BackupFlags = SharedFlags & FollowFlags & { readonly stale?: boolean }

const CHECK_SIDES = `Another side may have the current data, so keep your earlier backups, and follow ${CONFLICT_STEPS}`
const STALE = '%s was copied from the replica on %s without confirmation by a majority, and may lack acknowledged writes'

export const backup: ProgramCommand<BackupFlags> = {
  name: 'backup',
  description: 'Saves every collection, database and group, SQLite included, to one file. Fails if one of them cannot be saved.',
  json: 'values',
  operands: [new Argument('<file>', 'file to write; - for the standard output')],
  flags: [...sharedFlags(), new Option('--stale', 'if a collection has no majority, save the best remaining copy'), ...followFlags()],
  main: async (run) => {
    checkFollowFlags(run.options)
    if (run.options.follow === true) await follow(run)
    else await failIfStopped(run, 'the backup was stopped, and no file was replaced', () => save(run))
  },
}

async function save(run: Run<BackupFlags>): Promise<void> {
  const { options, output, signal, logger } = run
  checkBinaryOutput(options.file, output)
  const earlier = await readEarlier(options.file, run)
  using client = await connectToNetwork(run, 'acting')
  using progress = createProgress(run)
  const conflicts: string[] = []
  const onCopied = (each: Saved, staleFrom: string | undefined): void => {
    progress.finish(each)
    if (staleFrom !== undefined) logger.warn(STALE, collectionTitle(each), sanitize(staleFrom))
  }
  const saving: SaveOptions = {
    ...options,
    earlier,
    secrets: options.collectionSecret,
    groupSecrets: options.groupSecret,
    stale: options.stale === true,
    signal,
    onProgress: progress.show,
    onConflict: (text) => conflicts.push(text),
    onLeftOut: (title, why) => logger.warn('the backup leaves out %s: %s', title, why),
    onCopied,
  }
  const copied = await saveCollections(client, saving)
  const writing = { ...saving, file: options.file, isInConflict: conflicts.length > 0, onStreamed: onCopied }
  const { where, files, missing } = await writeBackup(client, copied, writing)
  const all = [...copied.collections, ...(copied.groups ?? []), ...files]
  for (const each of all) output.value(factsOf(each))
  const summary = `${countOf(all)} saved to ${where}`
  if (missing.length + conflicts.length === 0) return progress.note(summary)
  const doubt = [...conflicts, CHECK_SIDES].join('\n')
  if (missing.length === 0) throw new MosaikError('ERR_UNHEALTHY', `${summary}, but ${doubt}`)
  throw new MosaikError(
    'ERR_INCOMPLETE',
    `the backup is incomplete: ${summary}, ${formatCount(missing.length)} could not be saved:${listed(missing)}${conflicts.length > 0 ? `\nAlso, ${doubt}` : ''}`,
  )
}
