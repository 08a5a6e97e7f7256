// The CBOR tags that all of Mosaik's encoders share.
export const TAG_DATE = 1
export const TAG_SET = 258
export const TAG_MAP = 259
