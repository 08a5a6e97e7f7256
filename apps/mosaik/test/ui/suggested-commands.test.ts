import { expect, it } from 'vitest'
import { collectionCommand, entryCommand, streamCommand } from '../../src/ui/suggested-commands.ts'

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

it.each([
  ['map', '"milk"', 'map m get milk'],
  ['map', '"3"', `map m get '"3"'`],
  ['map', '"true"', `map m get '"true"'`],
  ['map', '-3', 'map -- m get -3'],
  ['work-queue', 'a $b', "jobs m get 'a $b'"],
  ['set', '"milk"', 'set m ls'],
])('reads the entry of a %s whose key is %s', (kind, opened, expected) => {
  expect(entryCommand({ kind, name: 'm' }, '', opened)).toBe(`mosaik ${expected}`)
})
