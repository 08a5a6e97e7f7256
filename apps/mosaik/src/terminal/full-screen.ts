/** Escape codes that switch to the alternate screen, hide the cursor and turn off line wrapping. */
const ENTER = '\u001B[?1049h\u001B[?25l\u001B[?7l'
const LEAVE = '\u001B[?7h\u001B[?25h\u001B[?1049l'
const HOME = '\u001B[H'
const REST_OF_LINE = '\u001B[K'
const REST_OF_SCREEN = '\u001B[J'

/** A display that fills the terminal and is redrawn in place. Disposing of it restores the previous contents. */
export interface FullScreen extends Disposable {
  /** Redraws the screen. Lines may contain colours. Text beyond the last column or row is cut off. */
  draw(lines: readonly string[]): void
}

/** Switches the terminal to a full-screen display. Calls `onResize` whenever the terminal's size changes. */
export function openFullScreen(out: NodeJS.WriteStream, onResize: () => void): FullScreen {
  let isOpen = true
  out.write(ENTER)
  out.on('resize', onResize)
  return {
    draw: (lines) => {
      // A single write prevents flicker.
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

/**
 * Calls `quit` on q, Escape and Ctrl+C; in raw mode the terminal does not turn Ctrl+C into a signal. Returns a function
 * that stops listening.
 */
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
