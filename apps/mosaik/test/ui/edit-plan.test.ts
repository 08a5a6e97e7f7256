import { expect, it } from 'vitest'
import { firstDrafts, planSave } from '../../page/details/edit-plan.ts'
import { numberHint } from '../../page/draft.ts'
import { parseTyped } from '../../src/ui/typed-json.ts'

/** Types texts into the fields of an editor, without touching their types, and saves. */
function save(kind, old, texts, types) {
  const drafts = Object.entries(firstDrafts(kind, old)).map(([field, draft]) => [field, { ...draft, text: texts[field] ?? draft.text }])
  return planSave(kind, old, Object.fromEntries(drafts), types)
}

it.each([
  ['3', ['number'], ['number', 'text']],
  ['3', [], ['number', 'text']],
  ['3', ['text', 'number'], ['number', 'text']],
  ['3', ['bigint'], ['bigint', 'number', 'text']],
  ['true', ['boolean'], ['boolean', 'text']],
  ['{"a": 1}', ['JSON'], ['JSON', 'text']],
  ['3,5', ['number'], ['text']],
  ['3', ['text'], undefined],
  ['milk', [], undefined],
  ['milk', ['number', 'text'], undefined],
])('offers for the new value %s among %j the types %j', (value, present, offered) => {
  for (const kind of ['map', 'vec', 'set', 'cell', 'once', 'priority-queue'])
    expect(save(kind, undefined, { priority: '1', key: 'k', value }, { value: present }).ask).toEqual(
      offered && { field: 'value', offered },
    )
})

it('says how to write a number that does not fit the type', () => {
  expect(['.5', '+3', '3,5', '0.5'].map((text) => numberHint(text, ['number']))).toEqual([
    'To store a number, go back and write 0.5.',
    'To store a number, go back and write 3.',
    'To store a number, go back and write it like -1.5.',
    undefined,
  ])
  expect(numberHint('.5', ['boolean'])).toBeUndefined()
})

it('also asks about a key, a priority, and a text that is edited into a number', () => {
  const numbers = { key: ['number'], value: ['number', 'text'] }
  expect(save('map', undefined, { key: '3', value: 'x' }, numbers).ask.field).toBe('key')
  expect(save('priority-queue', undefined, { priority: '3', key: 'k', value: 'x' }, { priority: ['text'] }).ask.offered).toEqual([
    'text',
    'number',
  ])
  expect(save('map', { value: '"none"' }, { value: '3' }, numbers).ask.field).toBe('value')
})

it('does not ask about a type that the entry has, or that the user has chosen', () => {
  const numbers = { value: ['number'] }
  expect(save('map', { value: '2' }, { value: '3' }, numbers)).toEqual({ put: { value: '3' } })
  expect(save('map', { value: '"2"' }, { value: '3' }, numbers)).toEqual({ put: { value: '"3"' } })
  expect(save('map', { value: '"none"' }, {}, numbers)).toEqual({ put: { value: '"none"' } })
  expect(planSave('vec', undefined, { value: { type: 'text', text: '3' } }, numbers)).toEqual({ put: { value: '"3"' } })
})

it.each(['map', 'vec', 'set', 'cell', 'once', 'priority-queue'])('refuses an empty new entry of a %s', (kind) => {
  expect(save(kind, undefined, {}, {}).refusal).toContain('is empty')
})

it.each(['{"$bigint":"1.5"}', '{"$bigint":7}', '[{"a":{"$date":5}}]', '{"$map":[1]}', '{"$set":[{"$Int8Array":"x"}]}', '{"$object":1}'])(
  'refuses the tag in %s',
  (json) => {
    expect(() => parseTyped(json)).toThrow('is not a valid $')
  },
)

it('accepts objects that only look like tags', () => {
  expect(['{"$object":{"$bigint":"1.5"}}', '{"$ref":"a"}', '{"$bigint":"x","b":1}'].map(parseTyped)).toEqual([
    { $bigint: '1.5' },
    { $ref: 'a' },
    { $bigint: 'x', b: 1 },
  ])
})
