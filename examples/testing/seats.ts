import { defineMap } from 'mosaik'
import type { Network } from 'mosaik'

const Seats = defineMap<string, string>('seats')

/** Sells seats. It takes a network, so it runs on a real one and on a simulated one. */
export function openBoxOffice(network: Network) {
  const seats = network.database('theatre').writer(Seats)
  return {
    /** False when the seat was already taken. */
    reserve: async (seat: string) => (await seats.compareExchange(seat, undefined, network.local.id, { timeout: '2m' })).result,
    sold: () => seats.size,
  }
}
