// A program that dials a name and closes at once. It reports how long its process then took to exit, ms.
import { createNetwork } from '../../src/index.ts'

const network = await createNetwork('leaver', { secret: false, discovery: { bootstrap: [process.argv[2]!] } })
await new Promise((resolve) => setTimeout(resolve, 500))
await network.close()
const began = performance.now()
process.on('exit', () => console.log(Math.round(performance.now() - began)))
