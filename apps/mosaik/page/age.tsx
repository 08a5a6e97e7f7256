/** Notices and shows that the page's data is old. */
import type { VNode } from 'preact'
import { useEffect, useMemo, useState } from 'preact/hooks'
import { formatDuration } from '../src/terminal/units.ts'
import type { PageState } from '../src/ui/types.ts'
import { reconnect } from './live.ts'

/** Age from which data counts as old, ms. A polling round that waits for a dead node takes about 4 s. */
const OLD_MS = 7_000
const CHECK_MS = 1_000
/** Interval at which a page with old data connects again, ms. */
const RECONNECT_MS = 10_000

/** Returns the age of the page's data in ms if it is old, or if the connection `isLost`. */
export function useOldAge(page: PageState | undefined, isLost: boolean): number | undefined {
  // The browser's clock may differ from the server's, so only differences of each are used.
  const polledAt = useMemo(() => Date.now() - (page === undefined ? 0 : page.now - page.polledAt), [page])
  const [checkedAt, setCheckedAt] = useState(0)
  useEffect(() => {
    const check = (): void => setCheckedAt(Date.now())
    const timer = setInterval(check, CHECK_MS)
    return () => clearInterval(timer)
  }, [])
  const age = Math.max(0, checkedAt - polledAt)
  const isOld = age >= OLD_MS
  useEffect(() => {
    if (!isOld) return undefined
    const timer = setInterval(reconnect, RECONNECT_MS)
    return () => clearInterval(timer)
  }, [isOld])
  return isOld || isLost ? age : undefined
}

export function OldData({ age, isLost }: { readonly age: number; readonly isLost: boolean }): VNode {
  return (
    <p class="old-data">
      <b role="alert">{isLost ? 'The connection to mosaik ui is lost.' : 'mosaik ui sends no new data.'}</b>{' '}
      <span>What you see is {formatDuration(age)} old.</span>
    </p>
  )
}
