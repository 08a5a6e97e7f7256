import { expect, it } from 'vitest'
import { collectionCommand, streamCommand } from '../../src/ui/suggested-commands.ts'

it('quotes the names in a command for a shell, and names the network', () => {
  const notes = { kind: 'map', name: 'my notes; echo hi', database: { name: "ann's" } }
  expect(collectionCommand(notes, '$app')).toBe(
    String.raw`mosaik map 'my notes; echo hi' get KEY --database 'ann'\''s' --network-id '$app'`,
  )
  expect(streamCommand({ name: 'a|b' }, 'app')).toBe("mosaik sub 'a|b' --network-id app")
  expect(collectionCommand({ kind: 'locks', name: 'doors' }, '')).toBe('mosaik locks doors ls')
})

it('keeps a name that begins with a dash from being read as an option', () => {
  expect(collectionCommand({ kind: 'cell', name: '-x' }, 'app')).toBe('mosaik cell --network-id app -- -x get')
})
