import { it, type TestAPI } from 'vitest'
import { sized } from './time.ts'

/** Defines a test only at full size. Use it for a variant whose kind of fault has another test in CI. */
export const itInCampaign: (...args: Parameters<TestAPI>) => void = sized(() => {}, it)
