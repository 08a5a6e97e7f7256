// Runs a Mainline DHT on a host of the lab, and sends its addresses to the parent process.
import { openMainline } from '../support/mainline-nodes.ts'

const { addresses } = await openMainline(8, process.argv[2]!)
process.on('disconnect', () => process.exit())
process.send?.({ id: 'mainline', addresses })
