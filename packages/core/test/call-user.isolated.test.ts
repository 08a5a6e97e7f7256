import { createWatch } from '@mosaik/core'
import { expect, test, vi } from 'vitest'

// This test needs a fresh copy of the package, in which no logger has been registered.
test('what a listener throws is written to stderr while no logger is in use', () => {
  using written = vi.spyOn(console, 'error').mockImplementation(() => {})
  const fault = new Error('a fault of the listener')
  const watch = createWatch(0)
  watch.listen(() => {
    throw fault
  })
  watch.set(1)
  expect(written.mock.calls).toEqual([['mosaik: a listener of a watch threw:', fault]])
})
