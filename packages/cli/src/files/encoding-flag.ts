import { InvalidArgumentError, Option } from 'commander'

/** Returns the flag `--encoding`. Its value is the encoding's standard name, or undefined if the flag is not given. */
export function encodingFlag(input: string): Option {
  return new Option('--encoding <name>', `encoding of ${input}, such as windows-1252 or utf-16le; default: utf-8`).argParser(standardName)
}

function standardName(name: string): string {
  try {
    return new TextDecoder(name).encoding
  } catch {
    throw new InvalidArgumentError('Pass the name of an encoding, such as utf-8, utf-16le, windows-1252 or shift_jis.')
  }
}
