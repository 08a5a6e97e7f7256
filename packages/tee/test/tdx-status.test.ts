import { expect, it } from 'vitest'
import { converge, relaunched } from '../src/logic/tdx-tcb.ts'
import type { PublishedStatus } from '../src/wire/signed-json.ts'

// Intel's tables, written out.

it.each<[machine: PublishedStatus, component: PublishedStatus, together: PublishedStatus]>([
  ['UpToDate', 'UpToDate', 'UpToDate'],
  ['UpToDate', 'OutOfDate', 'OutOfDate'],
  ['SWHardeningNeeded', 'UpToDate', 'SWHardeningNeeded'],
  ['SWHardeningNeeded', 'OutOfDate', 'OutOfDate'],
  ['ConfigurationNeeded', 'OutOfDate', 'OutOfDateConfigurationNeeded'],
  ['ConfigurationAndSWHardeningNeeded', 'OutOfDate', 'OutOfDateConfigurationNeeded'],
  ['OutOfDate', 'OutOfDate', 'OutOfDate'],
  ['OutOfDateConfigurationNeeded', 'OutOfDate', 'OutOfDateConfigurationNeeded'],
  ['UpToDate', 'Revoked', 'Revoked'],
  ['Revoked', 'OutOfDate', 'Revoked'],
])('a machine that is %s with a component that is %s is %s', (machine, component, together) => {
  const levels = (['UpToDate', component] as const).map((status) => ({ status, date: 0, advisories: [] }))
  expect(converge(machine, levels)).toBe(together)
})

it.each<[atLaunch: PublishedStatus, today: PublishedStatus, guest: string]>([
  ['UpToDate', 'OutOfDate', 'UpToDate'],
  ['OutOfDate', 'OutOfDate', 'OutOfDate'],
  ['OutOfDate', 'Revoked', 'OutOfDate'],
  ['OutOfDate', 'UpToDate', 'TDRelaunchAdvised'],
  ['OutOfDate', 'SWHardeningNeeded', 'TDRelaunchAdvised'],
  ['OutOfDate', 'ConfigurationNeeded', 'TDRelaunchAdvisedConfigurationNeeded'],
  ['OutOfDateConfigurationNeeded', 'UpToDate', 'TDRelaunchAdvisedConfigurationNeeded'],
  ['Revoked', 'UpToDate', 'Revoked'],
])('a guest started when the platform was %s, which is %s today: %s', (atLaunch, today, guest) => {
  expect(relaunched(atLaunch, today)).toBe(guest)
})
