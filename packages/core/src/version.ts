/** Of all packages; a test compares it with theirs. */
export const MOSAIK_VERSION = '0.1.0'
