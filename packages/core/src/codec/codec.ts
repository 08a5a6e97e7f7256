/**
 * Values to bytes and back. Both directions throw on what they cannot take. Streams and groups copy what `encode` returns, so a codec may reuse its buffer.
 * `decode` receives a copy, which it may change or return. As with `Buffer.from`, small copies share a buffer, here of at most 16 KiB.
 */
export interface Codec<T> {
  encode(value: T): Uint8Array
  decode(bytes: Uint8Array): T
}

/** Standard Schema, version 1 (https://standardschema.dev), as zod, valibot and arktype implement it. Only the types: nothing to install. */
export interface StandardSchemaV1<Input = unknown, Output = Input> {
  readonly '~standard': {
    readonly version: 1
    readonly vendor: string
    readonly validate: (value: unknown) => StandardResult<Output> | Promise<StandardResult<Output>>
    readonly types?: { readonly input: Input; readonly output: Output } | undefined
  }
}

export type StandardResult<Output> = { readonly value: Output; readonly issues?: undefined } | { readonly issues: readonly StandardIssue[] }

export interface StandardIssue {
  readonly message: string
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined
}

/**
 * A payload's type: a schema or a codec. With a schema, streams and groups send the given value as CBOR and check it on both sides, and the
 * reader gets the schema's output.
 */
export type Datum<T> = StandardSchemaV1<unknown, T> | Codec<T>

/** A `Datum` from which TypeScript also infers the input type of a schema. */
export type DatumWithInput<T, Input> = Datum<T> | StandardSchemaV1<Input, T>

/** The type that writes accept beside `T`: a schema's `Input`, or `never` if `T` includes it. */
export type ExtraInput<T, Input> = [Input] extends [T] ? never : Input
