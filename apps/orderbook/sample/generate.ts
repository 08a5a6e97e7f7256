/** Writes orders.csv beside this file: `node --conditions=@mosaik/source apps/orderbook/sample/generate.ts`. */
import { renameSync, writeFileSync } from 'node:fs'
import { sampleText } from './sample.ts'

// The file is replaced by a rename, so that a concurrent reader never sees a part of it.
const [aside, file] = [new URL('.orders.csv', import.meta.url), new URL('orders.csv', import.meta.url)]
writeFileSync(aside, sampleText())
renameSync(aside, file)
