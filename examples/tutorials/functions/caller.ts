import { createNetwork, MosaikError } from 'mosaik'
import { Charge } from './charge.ts'

const network = await createNetwork('tutorial', { zeroConfig: 'machine', closeOnSignal: true })
const charge = network.functions.caller(Charge)

for (let order = 1; ; order++) {
  try {
    console.log(`order ${order} was charged by ${await charge.call(order)}`)
  } catch (error) {
    if (MosaikError.is(error, 'ERR_CLOSED')) break // Ctrl+C
    if (!MosaikError.is(error, 'ERR_UNKNOWN')) throw error
    console.log(`order ${order} may have been charged`)
  }
}
