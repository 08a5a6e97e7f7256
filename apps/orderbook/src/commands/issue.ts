import { existsSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { Argument, Option, type ProgramCommand } from '@mosaik/cli'
import { readText } from '@mosaik/cli/files'
import { type Duration, MosaikError } from '@mosaik/core'
import { check } from '@mosaik/core/internal'
import { generateJwtKey, issueJwt, type JwtKey, publicJwtKey } from '@mosaik/core/jwt'
import { AUDIENCE, keysIn } from './tickets.ts'

export const issueCommand: ProgramCommand<{ readonly key: string; readonly peer?: string; readonly lifetime: Duration }> = {
  name: 'issue',
  description: "Prints a JWT for a peer. Without a peer, prints the issuer's public key, and creates the private one if it is missing.",
  isLocal: true,
  json: 'values',
  operands: [new Argument('<key>', "file with the issuer's private key"), new Argument('[peer]', 'peer id of the holder')],
  flags: [new Option('--lifetime <duration>', 'time until the JWT expires').default('24h')],
  main: async ({ options: { key: file, peer, lifetime }, output }) => {
    if (peer === undefined && !existsSync(file)) await writeFile(file, `${lineOf(generateJwtKey('ES256'))}\n`, { flag: 'wx', mode: 0o600 })
    const [key, ...others] = keysIn(await readText(file))
    if (key === undefined || others.length > 0) throw new MosaikError('ERR_INVALID_OPTION', `${file} must hold exactly one private key`)
    const expiresIn = check.duration<number>('--lifetime', lifetime, { min: '1s' })
    const ticket = peer === undefined ? undefined : issueJwt({ key, peer: check.peerId('peer', peer), audience: AUDIENCE, expiresIn })
    const line = ticket === undefined ? lineOf(publicJwtKey(key)) : Buffer.from(ticket.data).toString()
    output.say(line)
    output.value(line)
  },
}

function lineOf({ alg, key }: JwtKey): string {
  return `${alg} ${Buffer.from(key).toString('hex')}`
}
