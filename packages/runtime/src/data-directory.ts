import { generateSecretKey, isUniqueId, MosaikError, secretKey, seedOf } from '@mosaik/core'
import type { Disk, SecretKey } from '@mosaik/core'
import { diskTroubleOf, retryingBusyFiles } from '@mosaik/core/internal'
import { systemClock } from '@mosaik/core/system'
import type { GroupsSettings } from './types.ts'

const KEY_FILE = 'secret-key'
/** Maximum size of the secret key file, bytes: enough for 64 hex digits and any white space that an editor adds. */
const MAX_KEY_BYTES = 256

/** The directory in which a node keeps its identity and the logs of its groups. It stays locked until `close`. */
export interface DataDirectory {
  readonly secretKey: SecretKey
  readonly groups: NonNullable<GroupsSettings['directory']>
  close(): Promise<void>
}

/**
 * Opens the directory, creating it and the key if they are missing. A `given` key is used instead of the stored one,
 * and is not saved. Rejects with `ERR_STORAGE`.
 */
export async function openDataDirectory(disk: Disk, path: string, given: SecretKey | undefined): Promise<DataDirectory> {
  const directory = disk.absolute?.(path) ?? path
  try {
    await disk.makeDirectory(directory)
    const lock = await disk.lock(`${directory}/lock`)
    try {
      const stored = (await disk.list(directory)).includes('groups') ? await disk.list(`${directory}/groups`) : []
      return {
        secretKey: given ?? (await readKey(disk, directory)) ?? (await createKey(disk, directory)),
        groups: { disk, path: `${directory}/groups`, stored },
        close: () => lock.unlock(),
      }
    } catch (error) {
      await lock.unlock()
      throw error
    }
  } catch (cause) {
    throw new MosaikError('ERR_STORAGE', `the data directory cannot be used: ${(cause as Error).message}${adviceFor(cause as Error)}`, {
      cause,
    })
  }
}

/** Throws `ERR_INVALID_OPTION` if the directory has stores. A node without groups would not report them, so a backup would silently omit them. */
export function assertHasNoStores({ groups }: DataDirectory): void {
  if (!groups.stored.some(isUniqueId)) return
  throw new MosaikError(
    'ERR_INVALID_OPTION',
    `${groups.path} has the stores of groups, but this node lacks the layer groups, so nothing would serve them or back them up; add groups: createGroups to its layers, or move the stores out of the data directory`,
  )
}

class UnusableKey extends Error {}

function adviceFor(cause: Error & { readonly code?: string; readonly syscall?: string }): string {
  if (cause.code === 'ERR_ACCESS_DENIED') return "; Node's permission model forbids fsync, so run without --permission or without dataDir"
  if (diskTroubleOf(cause) === 'full') return '; free space on its disk'
  // Deno's error names the flag that is missing. No other directory on the same disk helps against a failed sync.
  const isClear = cause instanceof UnusableKey || cause.name === 'NotCapable' || cause.syscall === 'fsync'
  return isClear ? '' : '; use a separate writable directory for each process, or start a script with client: true'
}

async function readKey(disk: Disk, directory: string): Promise<SecretKey | undefined> {
  const names = await disk.list(directory)
  const path = `${directory}/${KEY_FILE}`
  const advice = 'Restore that file or pass the former secretKey. With an empty directory, the node starts as a new member'
  if (!names.includes(KEY_FILE)) {
    if (names.includes('groups'))
      throw new UnusableKey(`${directory} contains Raft logs, but the node's key file ${KEY_FILE} is missing. ${advice}`)
    return undefined
  }
  const file = await disk.open(path, 'read')
  const text = new TextDecoder().decode(await file.read(0, MAX_KEY_BYTES).finally(() => file.close())).trim()
  if (!/^[0-9a-f]{64}$/i.test(text)) throw new UnusableKey(`${path} does not hold a secret key of 64 hex digits. ${advice}`)
  return secretKey(text.toLowerCase())
}

/** Generates a key and saves it atomically. After a power failure, the file is either complete or missing. */
async function createKey(disk: Disk, directory: string): Promise<SecretKey> {
  const key = generateSecretKey()
  const draft = `${KEY_FILE}.new`
  if ((await disk.list(directory)).includes(draft)) await disk.remove(`${directory}/${draft}`)
  const file = await disk.open(`${directory}/${draft}`, 'create')
  await file.writeDurably(0, Buffer.from(`${seedOf(key).toHex()}\n`)).finally(() => file.close())
  await retryingBusyFiles(disk, systemClock).rename(`${directory}/${draft}`, `${directory}/${KEY_FILE}`)
  await disk.syncDirectory(directory)
  return key
}
