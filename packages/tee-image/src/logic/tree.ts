import type { FileEntry } from '../wire/cpio.ts'

/** Files of an image by their paths, without a leading slash. */
export type FileTree = Map<string, FileEntry>

const DIRECTORY: FileEntry = { kind: 'directory', mode: 0o755, data: new Uint8Array() }

/** Adds a file to the image, following directory symlinks such as `/lib` → `usr/lib` in its path. */
export function put(files: FileTree, path: string, file: FileEntry): void {
  files.set(placeOf(files, path), file)
}

/** Like `put`, but keeps a file that already exists at that path. */
export function putIfAbsent(files: FileTree, path: string, file: FileEntry): void {
  const place = placeOf(files, path)
  if (!files.has(place)) files.set(place, file)
}

/** Adds all missing parent directories, because Linux does not create them when it unpacks an initrd. */
export function addDirectories(files: FileTree): void {
  for (const path of files.keys()) {
    const directory = path.slice(0, Math.max(0, path.lastIndexOf('/')))
    // The loop also visits the directory that is added here, so its own parent is added too.
    if (directory !== '' && !files.has(directory)) files.set(directory, DIRECTORY)
  }
}

function placeOf(files: FileTree, path: string): string {
  const parts = path.split('/').filter((part) => part !== '')
  let directory = ''
  for (const part of parts.slice(0, -1)) {
    const next = directory === '' ? part : `${directory}/${part}`
    const known = files.get(next)
    directory = known?.kind === 'link' ? targetOf(directory, Buffer.from(known.data).toString()) : next
  }
  return `${directory === '' ? '' : `${directory}/`}${parts.at(-1)}`
}

/** Resolves the target of a symlink that is located in `directory`. */
function targetOf(directory: string, target: string): string {
  const parts = target.startsWith('/') ? [] : directory.split('/')
  for (const part of target.split('/')) {
    if (part === '..') parts.pop()
    else if (part !== '.') parts.push(part)
  }
  return parts.filter((part) => part !== '').join('/')
}
