/** The argument of a soak process. */
export interface MemberArguments {
  readonly network: string
  readonly bootstrap: readonly string[]
  /** `producer` and `consumer` run for the whole soak and are measured. `visitor` is restarted, and runs the short-lived clients. */
  readonly role: 'producer' | 'consumer' | 'visitor'
  /** Directory of the member's log; without it the log is in memory. */
  readonly directory?: string
}

/** The work that a process has completed since it started. */
export interface Work {
  writes: number
  items: number
  collections: number
  clients: number
  /** Writes that were rejected, as a restart of another process may cause. */
  rejected: number
}

/** Memory after a forced collection, in bytes. */
export interface Sample {
  readonly heapUsed: number
  /** `heapUsed` without compiled code, which grows for many minutes as more functions are optimised. */
  readonly heapData: number
  readonly external: number
  readonly arrayBuffers: number
}

export type Request = 'sample' | 'stop'

export type Report = { readonly addresses: readonly string[] } | { readonly work: Work } | { readonly sample: Sample }
