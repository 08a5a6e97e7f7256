import { expect, test } from 'vitest'
import { describeInLab } from '../packages/libp2p/test/nat/in-lab.ts'
import { canRun } from '../tools/test/prerequisite.ts'
import { missingPrometheus, PROMETHEUS } from '../tools/test/promtool.ts'
import { play, TIMEOUT } from './service/test/play.ts'

describeInLab('the example service on IPv6, scraped by Prometheus', () => {
  test.runIf(canRun('Prometheus', missingPrometheus))('raises alerts when all workers are dead', { timeout: TIMEOUT }, async (context) => {
    const { steps } = await play(context, 'prometheus.ts', PROMETHEUS)
    expect(steps['start']!.failures).toEqual([])
  })

  // CI keeps the check of the dashboard's metric names in tools/test/metrics.test.ts.
  test.runIf(canRun('Prometheus', missingPrometheus))(
    'has data for every query of the dashboard',
    { timeout: TIMEOUT },
    async (context) => {
      const { steps } = await play(context, 'dashboard.ts', PROMETHEUS)
      expect(steps['queries']!.failures).toEqual([])
    },
  )
})
