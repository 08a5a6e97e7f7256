/** The entry point of the page in the browser. */
import { render } from 'preact'
import { App } from './app.tsx'
import { keepFocus } from './focus.ts'
import { post } from './live.ts'
import { ignoreSecondClick } from './writes.tsx'
import chart from 'uplot/dist/uPlot.min.css'
import styles from './style.css'

const sheet = new CSSStyleSheet()
sheet.replaceSync(`${chart}\n${styles}`)
document.adoptedStyleSheets = [sheet]

addEventListener('click', ignoreSecondClick, { capture: true })
keepFocus()

// The URL that `mosaik ui` prints contains the token. It is removed from the address bar and exchanged for a cookie.
const [, token] = /^#token=(.+)$/.exec(location.hash) ?? []
if (token !== undefined) {
  history.replaceState(null, '', '#/')
  await post('api/session', { token }).catch(() => {}) // on failure, the login form asks for the token
}
render(<App />, document.body)
