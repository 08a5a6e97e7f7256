import { expect, it, vi } from 'vitest'
import { RecordPage } from '../../collections/src/kinds/map/logic/record-page.ts'
import { unstorageDriver } from '../src/unstorage.ts'
import { onService } from './service.ts'

it(
  'listing a folder reads only its keys',
  onService({ replicas: 1 }, async ({ nodes: [node] }) => {
    const driver = unstorageDriver(node.database('app'))
    const menus = ['menüs:', 'menüs:a', 'menüs:東京']
    const others = Array.from({ length: 1_000 }, (_, i) => `${i % 2 === 0 ? 'menü' : 'pages'}:${i}`)
    await driver.setItems([...others, 'menüs', ...menus].map((key) => ({ key, value: 'x' })))
    using reads = vi.spyOn(RecordPage.prototype, 'keyAt')
    expect(await driver.getKeys('menüs:')).toEqual(menus)
    expect(reads.mock.calls.length).toBeLessThan(100)
    expect(await driver.getKeys('')).toHaveLength(1_004)
  }),
)
