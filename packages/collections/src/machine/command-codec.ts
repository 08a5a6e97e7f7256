import { type CanonicalValue, type Codec, MosaikError } from '@mosaik/core'
import { canonicalBounded, canonicalPooled, decodePartly, type Layout } from '@mosaik/core/internal'
import { invalidDatum, refusalTextOf } from '../logic/invalid.ts'
import { REFUSALS } from '../logic/refusals.ts'
import { type Argument, asArray } from '../logic/values/argument.ts'
import { type Method, olderFormOf } from './command.ts'
import type { CollectionCommand } from './types.ts'

/**
 * Maximum nesting depth of a command. It is one less than the canonical CBOR codec allows, because a reply may contain
 * a value from the command, nested one level deeper.
 */
const LIMITS = { depth: 31 }

/**
 * Placeholder method name for a command that could not be decoded. Such a command has one argument: the message that
 * explains why it is refused.
 */
export const REFUSED = ''

/** Returns the codec of commands, which encodes the method's name and its arguments as a canonical CBOR list. */
export function codecOfMethods(methods: ReadonlyMap<string, Method>): Codec<CollectionCommand> {
  const layout: Layout = (index, before) => (index === 0 ? undefined : methods.get(before[0] as string)?.args[index - 1]?.layout)
  return {
    encode: ({ method: name, args, sent, encoded }) => {
      if (encoded !== undefined) return encoded
      // Decoded arguments must not pass through the user's codecs and schemas a second time.
      if (sent !== undefined) return canonicalPooled(sent as CanonicalValue)
      const found = methods.get(name)
      if (found === undefined) throw invalidDatum(`this collection has no method '${name}'`, name)
      const command: CanonicalValue[] = [name]
      const length = lengthOf(found, args.length)
      for (let i = 0; i < length; i++) command.push(accepted(found.args[i] as Argument<unknown>, args[i], args, command))
      try {
        return canonicalBounded(command, LIMITS)
      } catch (cause) {
        if (MosaikError.is(cause, 'ERR_TOO_LARGE')) throw cause
        // Encode the arguments one by one, so that the error names the invalid argument.
        found.args.slice(0, length).forEach((argument, i) => canonicalBounded(command[i + 1] as CanonicalValue, undefined, argument.name))
        throw cause
      }
    },
    decode: (bytes) => {
      try {
        return received(methods, asArray(decodePartly(bytes, layout, LIMITS), 'a command', 1))
      } catch (cause) {
        return { method: REFUSED, args: [refusalTextOf(cause)] }
      }
    },
  }
}

/** Returns the number of arguments that a command with `given` arguments must have. */
function lengthOf(method: Method, given: number): number {
  return olderFormOf(method, given) === undefined ? method.args.length : given
}

function accepted(
  argument: Argument<unknown>,
  value: unknown,
  args: readonly unknown[],
  command: readonly CanonicalValue[],
): CanonicalValue {
  try {
    return argument.accept(value, args, command)
  } catch (cause) {
    throw value === undefined ? invalidDatum(`cannot be stored: ${argument.name} is undefined`, value) : cause
  }
}

function received(methods: ReadonlyMap<string, Method>, command: readonly CanonicalValue[]): CollectionCommand {
  const [name] = command
  const found = typeof name === 'string' ? methods.get(name) : undefined
  if (found === undefined) throw invalidDatum(REFUSALS.method, name)
  const length = lengthOf(found, command.length - 1)
  const oldest = found.older[0]?.length ?? length
  if (command.length !== length + 1) throw invalidDatum(REFUSALS.arguments(oldest), name)
  const args = new Array<unknown>(length)
  for (let i = 0; i < length; i++) args[i] = (found.args[i] as Argument<unknown>).receive(command[i + 1] as CanonicalValue)
  return length === oldest ? { method: name as string, args } : { method: name as string, args, sent: command }
}
