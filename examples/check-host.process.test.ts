import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { pcsOf } from '../packages/tee/test/support/services.ts'
import { tdxCollateral } from '../packages/tee/test/vectors.ts'
import { TIME_FACTOR } from '../tools/test/time.ts'

const root = join(import.meta.dirname, '..')
/** The recorded collateral is valid at this time. */
const CLOCK = `data:text/javascript,Date.now = () => ${Date.parse('2026-02-01T00:00:00Z')}`

it.each([
  ['fb-dcap-v4-uptodate', 0, /^UpToDate\n$/],
  ['gcp-cos113', 1, /^this host will be OutOfDate; patch it for INTEL-SA-\d+/],
])('checks the host of %s against the early collateral', { timeout: 60_000 * TIME_FACTOR }, async (quote, code, printed) => {
  await using service = await pcsOf(() => tdxCollateral('fb-dcap-v4-uptodate'))
  const words = ['examples/tee/check-host.ts', `packages/tee/test/vectors/tdx/${quote}.quote`, service.url]
  const ended = await new Promise((resolve) => {
    execFile(process.execPath, ['--conditions=@mosaik/source', '--import', CLOCK, ...words], { cwd: root }, (error, stdout, stderr) =>
      resolve({ code: error?.code ?? 0, stdout, stderr }),
    )
  })
  expect(ended).toEqual({ code, stdout: expect.stringMatching(printed), stderr: '' })
  expect(service.asked.filter((path) => path.endsWith('update=early'))).toHaveLength(2)
})
