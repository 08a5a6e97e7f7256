/** The version that all Mosaik packages share. A test checks that it matches their manifests. */
export const MOSAIK_VERSION = '0.15.0'
