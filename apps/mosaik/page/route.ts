import { useEffect, useState } from 'preact/hooks'

export type SelectionKind = 'node' | 'group' | 'stream' | 'function' | 'collection'

/** The selected item. It is stored in the URL, so that links can be shared and the browser's Back button works. */
export interface Selection {
  readonly kind: SelectionKind
  readonly id: string
}

const KINDS: ReadonlySet<string> = new Set<SelectionKind>(['node', 'group', 'stream', 'function', 'collection'])

export function hrefOf(kind: SelectionKind, id: string): string {
  return `#/${kind}/${encodeURIComponent(id)}`
}

export const HOME = '#/'

function selectionIn(hash: string): Selection | undefined {
  const [, kind = '', id = ''] = hash.split('/')
  return KINDS.has(kind) && id !== '' ? { kind: kind as SelectionKind, id: decodeURIComponent(id) } : undefined
}

export function useSelection(): Selection | undefined {
  const [hash, setHash] = useState(location.hash)
  useEffect(() => {
    const read = (): void => setHash(location.hash)
    addEventListener('hashchange', read)
    return () => removeEventListener('hashchange', read)
  }, [])
  return selectionIn(hash)
}
