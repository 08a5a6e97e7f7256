/** Keeps the keyboard's focus near the user's work when the element that has it disappears. A browser would move it to the body. */

/** The parts of the page within which the focus stays. */
const REGIONS = '.editor, .entries, .card'
const MAX_REMEMBERED = 50

/** Focuses an element that is not a control, so that Tab continues from there. */
export function focusRegion(region: HTMLElement): void {
  region.tabIndex = -1
  region.focus({ preventScroll: true })
}

/** Moves the focus from a field to the region around it, if it is in one. */
export function leave(field: HTMLElement): void {
  const [region] = regionsAround(field)
  if (region === undefined) field.blur()
  else focusRegion(region)
}

/**
 * Watches the document. If the focused element is removed, the focus returns to the control that had it before, such as the row
 * that opened an editor. That control must be in the nearest region that remains; otherwise the region itself gets the focus.
 */
export function keepFocus(): void {
  let visited: readonly HTMLElement[] = []
  let regions: readonly HTMLElement[] = []
  addEventListener('focusin', ({ target }) => {
    const element = target as HTMLElement
    visited = [...visited.filter((each) => each !== element), element].slice(-MAX_REMEMBERED)
    regions = regionsAround(element)
  })
  const restore = (): void => {
    if (document.activeElement !== document.body || visited.at(-1)?.isConnected !== false) return
    const region = regions.find(({ isConnected }) => isConnected)
    const earlier = visited.findLast((each) => each.isConnected && !each.matches(':disabled') && (region?.contains(each) ?? true))
    const fallback = region ?? document.querySelector<HTMLElement>('aside .card')
    if (earlier !== undefined) {
      earlier.focus({ preventScroll: true })
      if (earlier.matches('a:focus-visible, button:focus-visible')) earlier.scrollIntoView({ block: 'nearest' })
    } else if (fallback !== null) focusRegion(fallback)
  }
  new MutationObserver(restore).observe(document.body, { childList: true, subtree: true })
}

/** Returns the regions that contain an element, the innermost first. */
function regionsAround(element: Element): readonly HTMLElement[] {
  const region = element.parentElement?.closest<HTMLElement>(REGIONS) ?? undefined
  return region === undefined ? [] : [region, ...regionsAround(region)]
}
