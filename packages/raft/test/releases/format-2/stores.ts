import { brotliCompressSync, brotliDecompressSync } from 'node:zlib'
import { secretKey } from '@mosaik/core'
import type { SimDisk } from '@mosaik/core/testing'
import type { Kind } from '../kinds.ts'
import type { MixedGroup, Part, Place } from '../mixed.ts'

export const STORES: string = `${import.meta.dirname}/stores.json`

/** Files by path, compressed and in base64. */
type Files = Readonly<Record<string, string>>

/** The directories of a group's members. */
export interface StoredGroup {
  readonly kind: Kind
  readonly members: readonly Files[]
  readonly lines: readonly string[]
}

/** Adds a place with the identity that the stores of that position belong to. */
export function nextPlace<P extends Part>(group: MixedGroup<P>): Promise<Place<P>> {
  return group.place(false, secretKey(`format 2, member ${group.places.length}`))
}

export function filesOf(disk: SimDisk): Files {
  return Object.fromEntries(disk.paths().map((path) => [path, brotliCompressSync(disk.read(path)).toString('base64')]))
}

export function putFiles(disk: SimDisk, files: Files): void {
  for (const [path, content] of Object.entries(files)) disk.put(path, brotliDecompressSync(Buffer.from(content, 'base64')))
}
