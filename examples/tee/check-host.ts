// node check-host.ts QUOTE [URL]: checks a host against Intel's next collateral. URL is that of a caching service.
import { readFile } from 'node:fs/promises'
import { MosaikError } from 'mosaik'
import { intelPcs, type TdxCollateral, type TeeRefusal, verifyTdxQuote } from 'mosaik/tee'

const [file, url] = process.argv.slice(2)
if (file === undefined) throw new Error('pass a file that "mosaik-tee quote" has written in a guest on the host')
const report = await readFile(file)

// This collateral goes into no store. In the store of a group, it would make the members refuse each other at once.
const next = intelPcs({ update: 'early', ...(url !== undefined && { url }) })
const collateral = (await next.fetch({ platform: 'tdx', report })) as TdxCollateral
try {
  console.log(verifyTdxQuote(report, { collateral, now: Date.now() }).status)
} catch (error) {
  const { status, advisories = [] } = MosaikError.is(error, 'ERR_ATTESTATION') ? (error.value as TeeRefusal) : ({} as TeeRefusal)
  if (status === undefined) throw error
  console.log(`this host will be ${status}; patch it for ${advisories.join(', ')}`)
  process.exitCode = 1
}
