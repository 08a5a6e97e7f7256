import { expect, it } from 'vitest'
import { withLazyClasses } from '../lazy-classes.ts'

/** A computed key is evaluated when its class is defined, so `defined` lists the classes that exist. */
const CHUNK = `
  export const defined = [];
  const note = (name) => defined.push(name);
  var Base = class { [note('Base')]() {} static of() { return new this(); } };
  var Derived = class extends Base { [note('Derived')]() {} };
  var Named = class Named { [note('Named')]() {} copy() { return new Named(); } };
  var Unused = class { [note('Unused')]() {} };
  var Exported = class { [note('Exported')]() {} };
  var Shadowed = class { [note('Shadowed')]() {} };
  var Counter = class { static first = note('Counter'); };
  export const create = () => [Derived.of(), new Named().copy()];
  export const kinds = (value) => [value instanceof Base, value instanceof Derived, value instanceof Named];
  export const shadow = (Shadowed) => Shadowed?.length;
  export { Exported };`

it('a class is defined once, at its first use, unless that could change what the chunk does', async () => {
  const { defined, create, kinds, shadow } = await import(`data:text/javascript;base64,${btoa(withLazyClasses('chunk.js', CHUNK))}`)
  expect(defined).toEqual(['Exported', 'Shadowed', 'Counter'])
  expect(create().map(kinds)).toEqual([
    [true, true, false],
    [false, false, true],
  ])
  expect(create().map(({ constructor }) => constructor.name)).toEqual(['Derived', 'Named'])
  expect(defined.slice(3)).toEqual(['Base', 'Derived', 'Named'])
  expect(shadow(undefined)).toBeUndefined()
})
