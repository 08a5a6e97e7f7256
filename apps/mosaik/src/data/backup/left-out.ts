import { type Candidate, collectionTitle, matches } from './selection.ts'

/** The groups that a backup without a key leaves out. */
export interface LeftOut {
  readonly onDisk: readonly Candidate[]
  readonly inMemory: readonly Candidate[]
  /** The collections and databases of the network. */
  readonly others: readonly Candidate[]
}

/** Names that need no quotes in a shell, and do not look like a flag. */
const PLAIN_NAME = /^\w[\w.-]*$/

export function titlesOf({ onDisk, inMemory }: LeftOut): string {
  return [...onDisk, ...inMemory].map(collectionTitle).join(', ')
}

/** Returns the text that follows the titles in the warning. If a group has its state on disk, it lists the commands that save everything. */
export function adviceOn({ onDisk, inMemory, others }: LeftOut): string {
  const groups = [...onDisk, ...inMemory]
  if (onDisk.length === 0) return '; save a group with --group-secret, or skip it with --exclude'
  const isUnique = (name: string): boolean => [...groups, ...others].filter((each) => matches(each, name)).length === 1
  const words = onDisk.map(({ name = '', group }) => (PLAIN_NAME.test(name) && isUnique(name) ? name : group.slice(0, 10)))
  const commands = words.map((word) => `mosaik backup ${word}.db --only ${word} --group-secret KEY`)
  const flags = [...words.map((word) => `--exclude ${word}`), ...(inMemory.length > 0 ? ['--group-secret KEY'] : [])]
  if (inMemory.length > 0 || others.some(({ kind }) => kind !== 'locks')) commands.push(`mosaik backup collections.gz ${flags.join(' ')}`)
  const how = 'To save everything, add your other flags to these commands, where KEY is the text that the members pass to groupKey():'
  return [`. A state on disk, such as SQLite, needs a file of its own. ${how}`, ...commands].join('\n  ')
}
