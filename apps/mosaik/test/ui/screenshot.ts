/**
 * Renders the README's screenshot of a market that has just lost a matcher. Run
 * `node --conditions=@mosaik/source apps/mosaik/test/ui/screenshot.ts`.
 */
import { fileURLToPath } from 'node:url'
import { createWatch } from '@mosaik/core'
import { systemClock } from '@mosaik/core/system'
import { overviewHandlers } from '../../src/ui/responses.ts'
import { pageScript } from '../../src/ui/script.ts'
import { serveUi } from '../../src/ui/server.ts'
import { createTrends } from '../../src/ui/trends.ts'
import { launch } from './browser.ts'
import { marketAt } from './market.ts'

const SAMPLES = 300
const EVERY_MS = 2_000

const trends = createTrends()
const now = Date.now()
for (let i = SAMPLES; i >= 0; i--) trends.add(marketAt(now - i * EVERY_MS, 1 + 0.1 * Math.sin(i / 3) * Math.cos(i / 7)))
// The clock stands still, so that the overview does not count as old.
const clock = { ...systemClock, now: () => now }
const view = overviewHandlers({ network: 'market', canWrite: false, overview: createWatch(marketAt(now)), trends, clock })
await using ui = await serveUi({ host: '127.0.0.1', port: 0, canWrite: false, script: pageScript(), handlers: { ...view, writes: {} } })
await using browser = await launch()
const page = await browser.newPage({ viewport: { width: 1280, height: 640 } })
await page.goto(ui.url)
await page.locator('.uplot').waitFor()
await page.waitForLoadState('networkidle', { timeout: 3_000 }).catch(() => {}) // the event stream never ends, so this wait may time out
await page.screenshot({ path: process.argv[2] ?? fileURLToPath(new URL('../../page.png', import.meta.url)) })
