/** The entry point of the page in the browser. */
import { render } from 'preact'
import { App } from './app.tsx'
import { keepFocus } from './focus.ts'
import { HOME } from './route.ts'
import { logIn, tokenIn } from './session.ts'
import { ignoreSecondClick } from './writes.tsx'
import chart from 'uplot/dist/uPlot.min.css'
import styles from './style.css'

const sheet = new CSSStyleSheet()
sheet.replaceSync(`${chart}\n${styles}`)
document.adoptedStyleSheets = [sheet]

addEventListener('click', ignoreSecondClick, { capture: true })
keepFocus()

const token = tokenIn(location.hash)
if (token !== undefined) await logIn(token, HOME)
render(<App />, document.body)
