import { it, type TestFunction, type TestOptions } from 'vitest'
import { sized } from './time.ts'

type Define = (name: string, options: TestOptions, test: TestFunction) => void

/** Defines a test only at full size. Use it for a variant whose kind of fault has another test in CI. */
export const itInCampaign: Define = sized<Define>(() => {}, it)
