import { type CommandLine, InvalidArgumentError, Option } from '@mosaik/cli'
import { printable } from '@mosaik/cli/internal'
import { MAX_NAME_LENGTH, shortened } from './text.ts'

export interface ChatOptions {
  readonly room: string
  readonly name: string
  readonly mdns: boolean
}

const MAX_ROOM = 200

/** Returns a parser for a flag whose value is one printable line of at most `limit` characters. */
function text(limit: number): (value: string) => string {
  return (value) => {
    const given = value.trim()
    if (given === '' || printable(shortened(given, limit)) !== given) {
      throw new InvalidArgumentError(`Use 1 to ${limit} characters, without control characters.`)
    }
    return given
  }
}

export const chatCommand: CommandLine = {
  name: 'mosaik-chat',
  description:
    'Group chat without a server. Each line that you type is a message. /who lists the members, /quit leaves, /help lists the commands.',
  flags: [
    new Option('--room <room>', 'name of the room; anyone who knows it can join').argParser(text(MAX_ROOM)).makeOptionMandatory(),
    new Option('--name <name>', 'your name, as other members see it').argParser(text(MAX_NAME_LENGTH)).makeOptionMandatory(),
    new Option('--no-mdns', 'do not look for others on the local network'),
  ],
  defaults: { networkId: 'mosaik-chat', zeroConfig: 'lan', listen: 'free ports of every interface' },
}
