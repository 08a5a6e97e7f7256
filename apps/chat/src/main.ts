#!/usr/bin/env node
/** The chat program: enters a room, sends typed lines, and prints the messages of other members. */
import { type Run, runProgram } from '@mosaik/cli'
import { type ChatOptions, chatCommand } from './options.ts'
import { type ChatRoom, enterRoom } from './room.ts'
import { type ChatScreen, openPipe, openScreen } from './screen.ts'
import { piecesOf } from './text.ts'
import { invitation, Viewer } from './viewer.ts'

const FLUSH_TIMEOUT_MS = 2_000

async function main({ options, signal, output, connect }: Run<ChatOptions>): Promise<void> {
  const isForPeople = !output.isJson && !options.quiet
  using screen = process.stdin.isTTY ? openScreen(output.say, isForPeople) : openPipe(output.say)
  signal.addEventListener('abort', () => screen[Symbol.dispose]())
  const print = isForPeople ? screen.print : (): void => {}
  // The room's name is the secret of its collections, so the network itself may be open.
  const open = options.networkSecretText === undefined && { secret: false as const }
  const { network } = await connect({ ...open, ...(!options.mdns && { mdns: false }) })
  const viewer = new Viewer(network.local.id, screen.isTerminal, print, output)
  for (const line of invitation(network.local.addresses)) print(line)
  const room = enterRoom(network, options.room, options.name, (event) => viewer.notify(event, room.people))
  try {
    const hasQuit = await Promise.race([converse(screen, room, viewer, signal), aborted(signal), room.failed])
    const flushSignal = hasQuit === true ? AbortSignal.any([signal, AbortSignal.timeout(FLUSH_TIMEOUT_MS)]) : signal
    await Promise.race([room.settled(), aborted(flushSignal), room.failed])
  } finally {
    await room.leave()
  }
}

/**
 * Sends input lines. Returns true on `/quit`, and false at the end of the input. If the signal aborts, lines that were
 * read but not sent are dropped.
 */
async function converse({ lines }: ChatScreen, room: ChatRoom, viewer: Viewer, signal: AbortSignal): Promise<boolean> {
  while (!signal.aborted) {
    const { value, done } = await lines.next()
    if (done === true) return false
    const line = value.trim()
    if (line === '/quit') return true
    if (line === '/who') viewer.who(room.people)
    else if (line === '/help') viewer.help()
    else for (const piece of piecesOf(line)) await room.say(piece)
  }
  return false
}

function aborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve()
    else signal.addEventListener('abort', () => resolve(), { once: true })
  })
}

await runProgram<ChatOptions>({ ...chatCommand, main })
