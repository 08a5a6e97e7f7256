import { accessSync, constants } from 'node:fs'
import { delimiter, join } from 'node:path'
import { chromium } from 'playwright-core'
import type { Browser, Page } from 'playwright-core'
import { TIME_FACTOR } from '../../../../tools/test/time.ts'

const NAMES = ['chromium', 'chromium-browser', 'google-chrome-stable', 'google-chrome', 'chrome']

export const NO_BROWSER = `none of ${NAMES.join(', ')} is on PATH`

/** Path of a browser that Playwright can drive, or undefined if there is none on PATH. */
export const browserPath: string | undefined = (process.env['PATH'] ?? '')
  .split(delimiter)
  .flatMap((folder) => NAMES.map((name) => join(folder, name)))
  .find(isProgram)

function isProgram(path: string): boolean {
  try {
    accessSync(path, constants.X_OK)
    return true
  } catch {
    return false
  }
}

/** Launches the browser with flags that stop it from contacting update servers and its vendor's hosts. */
export function launch(): Promise<Browser> {
  const args = ['--disable-gpu', '--disable-quic', '--no-first-run', '--disable-background-networking', '--disable-component-update', '--disable-sync'] // prettier-ignore
  return chromium.launch({ executablePath: browserPath ?? '', args })
}

/** Timeouts in ms: for an ordinary wait, and for the first page load, during which the server bundles the script. */
const [WITHIN_MS, FIRST_MS] = [10_000, 40_000].map((ms) => ms * TIME_FACTOR) as [number, number]

export async function openPage(browser: Browser, url: string, prepare?: (page: Page) => void): Promise<Page> {
  const page = await browser.newPage()
  page.setDefaultTimeout(WITHIN_MS)
  prepare?.(page)
  await page.goto(url, { timeout: FIRST_MS })
  await page.locator('.top').waitFor({ timeout: FIRST_MS })
  return page
}

/** A global of the browser, in which the callback below runs. */
declare function getComputedStyle(element: unknown): { readonly backgroundColor: string }

/** Counts the status dots that are green. */
export function greenDots(page: Page): Promise<number> {
  return page.locator('.dot').evaluateAll(
    (dots) =>
      dots.filter((dot) => {
        const [red = 0, green = 0, blue = 0] = getComputedStyle(dot).backgroundColor.match(/\d+/g)?.map(Number) ?? []
        return green > red + 40 && green > blue + 40
      }).length,
  )
}
