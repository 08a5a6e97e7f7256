import { MapWriterHandle } from '../../src/kinds/map/handles.ts'
import { VecWriterHandle } from '../../src/kinds/vec/handles.ts'
import { flagArgument, integerArgument } from '../../src/logic/values/argument.ts'
import { command, type Table, WRITE } from '../../src/machine/command.ts'

export class MistakenMap<K, V> extends MapWriterHandle<K, V> {
  mistakes(key: K, value: V): void {
    // @ts-expect-error the name is misspelt
    void this.send('insret', [key, value], key)
    // @ts-expect-error the arguments are swapped
    void this.send('insert', [value, key], key)
  }
}

export class MistakenVec<T> extends VecWriterHandle<T> {
  mistakes(value: T): void {
    // @ts-expect-error an argument is missing
    void this.send('set', [value], value)
  }
}

const traits = { role: WRITE, level: 0, grows: 'never', result: 'plain' } as const
// @ts-expect-error the declaration has its arguments in another order than the handles send them
export const table: Table<{ set: [number, boolean] }> = { set: command([flagArgument('on'), integerArgument('at')], traits, () => {}) }
