/**
 * A process that serves functions with the default options, and closes at SIGTERM. It prints its peer id when it is
 * ready.
 */
import { openSync, writeSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { createNetwork } from '../../src/index.ts'
import { type HandlerArguments, Pay, Quote } from './definitions.ts'

const { network: name, listen, bootstrap, journal } = JSON.parse(process.argv[2] as string) as HandlerArguments
// The input closes when the test's process ends, even if that process is killed.
process.stdin.on('end', () => process.exit(1)).resume()
const file = openSync(journal, 'a')
const network = await createNetwork(name, { listen: [listen], bootstrap, closeOnSignal: true })

async function run(call: number): Promise<number> {
  writeSync(file, `${call}\n`)
  // Some calls are slow, so that calls of both functions are running whenever the process ends.
  if (call % 5 === 0) await delay(300)
  return call
}

network.functions.serve(Pay, run)
network.functions.serve(Quote, run)
await network.ready()
console.log(network.local.id)
