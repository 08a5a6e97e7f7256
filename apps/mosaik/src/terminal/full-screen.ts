/** Another screen, no cursor, and no second row for what is wider than the first. */
const ENTER = '\u001B[?1049h\u001B[?25l\u001B[?7l'
const LEAVE = '\u001B[?7h\u001B[?25h\u001B[?1049l'
const HOME = '\u001B[H'
const REST_OF_LINE = '\u001B[K'
const REST_OF_SCREEN = '\u001B[J'

/** A picture that fills the terminal, drawn anew in place; what was there before is back when it closes. */
export interface FullScreen extends Disposable {
  /** Lines may have colours. What is beyond the last column or row is left out. */
  draw(lines: readonly string[]): void
}

/** @param onResize is called when the terminal has another size */
export function openFullScreen(out: NodeJS.WriteStream, onResize: () => void): FullScreen {
  let isOpen = true
  out.write(ENTER)
  out.on('resize', onResize)
  return {
    draw: (lines) => {
      // One write, so that nothing flickers.
      if (isOpen) out.write(HOME + lines.slice(0, out.rows || 24).map((line) => line + REST_OF_LINE).join('\n') + REST_OF_SCREEN) // prettier-ignore
    },
    [Symbol.dispose]: () => {
      if (!isOpen) return
      isOpen = false
      out.off('resize', onResize)
      out.write(LEAVE)
    },
  }
}

/** Calls `quit` for q, Escape and Ctrl+C, which a terminal no longer turns into a signal while keys are read. Returns what ends that. */
export function onQuitKey(input: NodeJS.ReadStream, quit: () => void): () => void {
  if (!input.isTTY) return () => {}
  const listen = (data: Buffer): void => {
    if (['q', 'Q', '\u0003', '\u001B'].includes(String(data))) quit()
  }
  input.setRawMode(true)
  input.on('data', listen).on('error', () => {}).resume() // prettier-ignore
  return () => {
    input.off('data', listen).pause()
    input.setRawMode(false)
  }
}
