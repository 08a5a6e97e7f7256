/**
 * Converts values to bytes and back. Both methods throw on input that they cannot handle.
 *
 * Streams and groups copy the bytes in both directions:
 * - They copy the result of `encode`, so a codec may reuse its output buffer.
 * - They pass a copy to `decode`, so `decode` may modify or return its input. A small input is a view into a shared
 *   buffer of at most 16 KiB, much like a result of `Buffer.from`.
 *
 * If the codec sets `zeroCopy`, streams make neither copy.
 */
export interface Codec<T> {
  encode(value: T): Uint8Array
  decode(bytes: Uint8Array): T
  /**
   * Whether streams may use this codec's bytes without copying them, which is faster. Default false.
   *
   * If true, the bytes that `encode` returns must never change afterwards.
   *
   * In addition, `decode` then receives a view into a network buffer. It may still modify or return that view, but must
   * allow for two things:
   * - The view may start at any offset, so it may be misaligned for a typed array such as `Float32Array`.
   * - Keeping the view keeps the whole buffer in memory. That buffer typically has 64 KiB and includes other traffic.
   */
  readonly zeroCopy?: boolean | undefined
}

/**
 * The Standard Schema interface, version 1 (https://standardschema.dev), which zod, valibot and arktype implement. It
 * is only a type; there is nothing to install.
 */
export interface StandardSchemaV1<Input = unknown, Output = Input> {
  readonly '~standard': {
    readonly version: 1
    readonly vendor: string
    readonly validate: (value: unknown) => StandardResult<Output> | Promise<StandardResult<Output>>
    readonly types?: { readonly input: Input; readonly output: Output } | undefined
  }
}

/** The result of validating with a Standard Schema: the output value, or the issues found. */
export type StandardResult<Output> = { readonly value: Output; readonly issues?: undefined } | { readonly issues: readonly StandardIssue[] }

/** One validation error of a Standard Schema. */
export interface StandardIssue {
  readonly message: string
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined
}

/**
 * Describes the type of a payload, as a schema or a codec. With a schema, streams and groups validate each value at
 * both the sender and the receiver. The sender transmits the original value as CBOR, and the receiver gets the schema's
 * output.
 */
export type Datum<T> = StandardSchemaV1<unknown, T> | Codec<T>

/**
 * A `Datum`: a schema or codec that describes a payload of type `T`. If it is a schema, this form lets TypeScript also
 * infer the type that the schema accepts as input, `Input`.
 */
export type DatumWithInput<T, Input> = Datum<T> | StandardSchemaV1<Input, T>

/**
 * The additional type that a write accepts besides `T`, the output type of a schema. It is the schema's input type,
 * `Input`, or `never` if every `Input` is already a `T`.
 */
export type ExtraInput<T, Input> = [Input] extends [T] ? never : Input
