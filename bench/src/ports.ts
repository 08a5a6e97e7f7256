import { createSocket } from 'node:dgram'
import { createServer } from 'node:net'

/**
 * This range is below the system's ephemeral ports, so no outgoing connection takes a port between its check and its
 * use.
 */
const LOWEST = 15_000
const HIGHEST = 30_000

// The start depends on the pid, so that concurrent runs use different ports. One run counts upwards and does not reuse
// a port.
let next = LOWEST + (process.pid % (HIGHEST - LOWEST))

/** Returns `count` free TCP ports on loopback. */
export const freePorts = (count: number): Promise<number[]> => take(count, isFreeTcp)
export const freeUdpPorts = (count: number): Promise<number[]> => take(count, isFreeUdp)

async function take(count: number, isFree: (port: number) => Promise<boolean>): Promise<number[]> {
  const ports: number[] = []
  while (ports.length < count) {
    const port = next
    next = next === HIGHEST ? LOWEST : next + 1
    if (await isFree(port)) ports.push(port)
  }
  return ports
}

function isFreeTcp(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer()
    server.once('error', () => resolve(false))
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)))
  })
}

function isFreeUdp(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = createSocket('udp4')
    socket.once('error', () => resolve(false))
    socket.bind(port, '127.0.0.1', () => socket.close(() => resolve(true)))
  })
}
