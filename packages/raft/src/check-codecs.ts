import { type Datum, datumCodec, MosaikError } from '@mosaik/core'

const NAMES: readonly string[] = ['command', 'query', 'result', 'reply', 'snapshot']

/** Throws `ERR_INVALID_OPTION` unless a machine's `codecs` is absent, or maps the kinds of values to schemas or codecs. */
export function checkCodecs(codecs: unknown): void {
  if (codecs === undefined) return
  const refuse = (problem: string): never => {
    const expected = `pass an object such as { command: schema }, with any of the fields ${NAMES.join(', ')}`
    throw new MosaikError('ERR_INVALID_OPTION', `machine.codecs ${problem}; ${expected}`)
  }
  if (typeof codecs !== 'object' || codecs === null) return refuse(`is ${codecs === null ? 'null' : `a ${typeof codecs}`}`)
  if (Array.isArray(codecs)) return refuse('is an array')
  if ('~standard' in codecs || 'encode' in codecs) return refuse('is itself a schema or codec')
  for (const [name, datum] of Object.entries(codecs)) {
    if (!NAMES.includes(name)) return refuse(`has the unknown field ${JSON.stringify(name)}`)
    try {
      datumCodec(datum as Datum<unknown> | undefined)
    } catch {
      return refuse(`has a field ${name} that is neither a Standard Schema nor a codec with encode and decode`)
    }
  }
}
