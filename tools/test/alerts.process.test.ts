import { describe, expect, it } from 'vitest'
import { sized } from './time.ts'
import { canRun } from './prerequisite.ts'
import { missingPromtool, promtoolProblems, ruleProblems, RULES } from './promtool.ts'
import { read } from './workspace.ts'

const NETWORK = 'instance="a",network="n"'
const GROUP = `${NETWORK},group="g"`

/** Samples by series, in promtool's notation: `_` is no sample, and `1+2x3` is 1 3 5 7. In a name, `*` stands for the suffix of a counter. */
type Samples = Readonly<Record<string, string>>

const BACKGROUND: Samples = {
  [`mosaik_network_info{${NETWORK},name="shop"}`]: '1x120',
  [`mosaik_streams_info{${NETWORK},stream="s",name="orders"}`]: '1x120',
  [`mosaik_groups_info{${GROUP},name="invoices",kind="map"}`]: '1x120',
  [`mosaik_collections_info{${GROUP},store="c",name="mails",kind="work-queue"}`]: '1x120',
  [`mosaik_groups_raft_term{${GROUP}}`]: '1x120',
  [`mosaik_groups_disk_size_bytes{${GROUP}}`]: '100x120',
  [`mosaik_discovery_ticket_lifetime_seconds{${NETWORK}}`]: '4500x120',
}

/** With one sample a minute, an alert fires at minute 60 for `bad`, and never for `harmless`. */
interface Case {
  readonly series: string
  readonly bad: string
  readonly harmless: string
  readonly name: string
}
const ofGroup = (metric: string, bad: string, harmless: string): Case => ({
  series: `${metric}{${GROUP}}`,
  bad,
  harmless,
  name: 'invoices',
})
const once = (metric: string): Case => ofGroup(metric, '_x55 1x65', '0x120')
const steady = (series: string, name: string): Case => ({ series, bad: '0+1x120', harmless: '0x20 0+9x9 81x90', name })

const CASES: Readonly<Record<string, Case>> = {
  MosaikGroupFailed: { ...ofGroup('', '_x55 1 1 stale 1x60', '_x20 1 stale'), series: `mosaik_groups_failed{${GROUP},name="invoices"}` },
  MosaikGroupFull: {
    ...ofGroup('', '_x55 1x65', '_x20 1 stale'),
    series: `mosaik_groups_state{${GROUP},name="invoices",role="member",state="full"}`,
  },
  MosaikSnapshotsSkipped: once('mosaik_groups_snapshots_skipping'),
  MosaikDiskFilling: { ...ofGroup('mosaik_groups_disk_free_bytes', '50x50 9x70', '50x20 5 5 11x90'), name: '' },
  MosaikDiskShort: { ...ofGroup('mosaik_groups_disk_shortage', '0x50 1x70', '0x20 1 1 0x90'), name: '' },
  MosaikMemoryFilling: {
    series: `mosaik_collections_memory_used_ratio{${NETWORK}}`,
    bad: '0.5x50 0.9x70',
    harmless: '0.7x20 0.9 0.7x90',
    name: 'shop',
  },
  MosaikNodeNotReady: { series: `mosaik_network_ready{${NETWORK}}`, bad: '1x45 0x70', harmless: '0x5 1x110', name: 'shop' },
  MosaikGroupOffline: ofGroup('mosaik_groups_raft_online', '1x55 0x10', '0 1x20 0 0 1x90'),
  MosaikClientOffline: ofGroup('mosaik_groups_client_online', '1x55 0x10', '0 1x20 0 0 1x90'),
  MosaikCallsFailing: {
    ...ofGroup('', '0x45 1+1x75', '0x20 30 60 90x90'),
    series: `mosaik_groups_calls_failed*{${GROUP},call="query",code="ERR_OFFLINE"}`,
  },
  MosaikMajorityLost: once('mosaik_groups_raft_lineages_recovered*'),
  MosaikGroupInConflict: ofGroup('mosaik_groups_raft_conflicts', '0x55 1x65', '0x20 1 0x90'),
  MosaikStatesDiffer: ofGroup('mosaik_groups_state_disputed', '0x55 1x65', '0x20 1 0x90'),
  MosaikMemberDiverged: once('mosaik_groups_raft_diverged*'),
  MosaikValuesDisplaced: once('mosaik_collections_displaced*'),
  MosaikCommandsSuperseded: once('mosaik_groups_raft_superseded*'),
  MosaikMembersApart: ofGroup('mosaik_groups_raft_apart', '0x50 1x20', '0x20 1 1 0x90'),
  MosaikMemberLagging: ofGroup('mosaik_groups_raft_lag', '0+100x120', '5x20 90000x5 5x90'),
  MosaikLeaderUnstable: ofGroup('mosaik_groups_raft_leader_changes*', '0+1x120', '1x20 2+1x9 11x90'),
  MosaikCommitsSlow: { ...ofGroup('', '0+90x120', '0+100x120'), series: `mosaik_groups_raft_commit_seconds_bucket{${GROUP},le="0.5"}` },
  MosaikSchemaMismatch: steady(`mosaik_collections_misfits*{${GROUP},store="c"}`, 'mails'),
  MosaikJobsFailed: { ...ofGroup('', '0x50 1x70', '0x20 1 1 0x90'), series: `mosaik_collections_jobs{${GROUP},state="failed"}` },
  MosaikJobsWaiting: ofGroup('mosaik_collections_jobs_oldest_waiting_seconds', '0+60x120', '0+60x14 0x100'),
  MosaikCursorLagging: { ...ofGroup('', '0+100x120', '5x20 90000x5 5x90'), series: `mosaik_collections_topic_lag{${GROUP},cursor="c"}` },
  MosaikEntriesSkipped: once('mosaik_collections_topic_skipped*'),
  MosaikLeaseLost: once('mosaik_collections_leases_lost*'),
  MosaikOutboxWaiting: {
    series: `mosaik_outbox_wait_seconds{${NETWORK},queue="mails"}`,
    bad: '0+60x120',
    harmless: '0+60x4 0x100',
    name: 'mails',
  },
  MosaikOutboxRejected: {
    series: `mosaik_outbox_rejected{${NETWORK},queue="mails"}`,
    bad: '0x50 1x70',
    harmless: '0x20 1 1 0x90',
    name: 'mails',
  },
  MosaikBackupStopped: ofGroup('mosaik_groups_history_reads*', '60+60x45 stale', '60+60x20 1260x3 stale _ 60+60x90'),
  MosaikStreamDropsItems: steady(`mosaik_streams_producer_items_dropped*{${NETWORK},stream="s"}`, 'orders'),
  MosaikStreamSkipsItems: steady(`mosaik_streams_consumer_items_invalid*{${NETWORK},stream="s"}`, 'orders'),
  MosaikConnectionsRefused: steady(`mosaik_network_connections_refused*{${NETWORK},reason="secret"}`, 'shop'),
  MosaikConnectionsStall: steady(`mosaik_network_connections_suspect*{${NETWORK}}`, 'shop'),
  MosaikClockSkew: { ...steady(`mosaik_discovery_clock_skewed*{${NETWORK}}`, 'shop'), harmless: '0x20 1x100' },
  MosaikTicketExpiring: {
    series: `mosaik_discovery_ticket_remaining_seconds{${NETWORK}}`,
    bad: '4500-60x120',
    harmless: '4500-60x50 4500-60x25',
    name: 'shop',
  },
  MosaikMetricsOverflowed: { series: 'mosaik_metrics_overflowed*{instance="a"}', bad: '_x55 1x65', harmless: '_x120', name: '' },
}
const COMMITS: Samples = {
  [`mosaik_groups_raft_commit_seconds_bucket{${GROUP},le="1"}`]: '0+100x120',
  [`mosaik_groups_raft_commit_seconds_bucket{${GROUP},le="+Inf"}`]: '0+100x120',
}

/** Expects exactly `alerts`, given as alert and name, to have fired within `window` before `at`. */
function fired(at: string, window: string, ...alerts: readonly (readonly [string, string])[]): object {
  return {
    expr: `group by (alertname, name) (count_over_time(ALERTS{alertstate="firing"}[${window}]))`,
    eval_time: at,
    exp_samples: alerts.map(([alert, name]) => ({ labels: `{alertname="${alert}"${name && `,name="${name}"`}}`, value: 1 })),
  }
}

/** Returns one promtool unit test for each text format: Prometheus and OpenMetrics. */
function inBothTexts(samples: Samples, ...checks: readonly object[]): object[] {
  return ['', '_total'].map((suffix) => ({
    input_series: Object.entries(samples).map(([series, values]) => ({ series: series.replace('*', suffix), values })),
    promql_expr_test: checks,
  }))
}

describe.runIf(canRun('alert rules', missingPromtool))('alert rules', () => {
  it('pass promtool check rules, and each has a case, a name in its summary and a next step', () => {
    expect(promtoolProblems(['check', 'rules', '--lint-fatal', RULES])).toBeUndefined()
    const rules = read(RULES).split('- alert: ').slice(1)
    expect(rules.map((rule) => rule.split('\n', 1)[0])).toEqual(Object.keys(CASES))
    for (const [i, { name }] of Object.values(CASES).entries())
      expect(rules[i]).toMatch(new RegExp(String.raw`summary: .*\$labels\.${name ? 'name' : 'instance'} .*\n +description: \w`))
  })

  it.each(Object.entries(CASES).slice(0, sized(3, Infinity)))(
    '%s fires for a problem, and not for a harmless episode',
    (alert, { series, bad, harmless, name }) => {
      const others = { ...BACKGROUND, ...(alert === 'MosaikCommitsSlow' && COMMITS) }
      const tests = [
        ...inBothTexts({ ...others, [series]: bad }, fired('60m', '30s', [alert, name])),
        ...inBothTexts({ ...others, [series]: harmless }, fired('70m', '70m')),
      ]
      expect(ruleProblems(tests)).toBeUndefined()
    },
  )

  it.each([
    ['before the first scrape of a process', '_x55 1x65', '_x55 1x65'],
    ['again', '1x120', '1x55 2x65'],
    ['again after a restart', '1x120', '1x52 stale _ 1x65'],
  ])('an event that happens %s fires for 15 minutes', (_, term, diverged) => {
    const samples = { ...BACKGROUND, [`mosaik_groups_raft_term{${GROUP}}`]: term, [`mosaik_groups_raft_diverged*{${GROUP}}`]: diverged }
    const checks = [fired('50m', '30m'), fired('60m', '30s', ['MosaikMemberDiverged', 'invoices']), fired('90m', '15m')]
    expect(ruleProblems(inBothTexts(samples, ...checks))).toBeUndefined()
  })

  it('a disk without room for a second copy of a state fires, but not the copy itself', () => {
    const samples = {
      ...BACKGROUND,
      [`mosaik_groups_state_bytes{${GROUP}}`]: '40x50 60x70',
      [`mosaik_groups_transfer_received_bytes{${GROUP}}`]: '0x10 35x20 0x90',
      [`mosaik_groups_disk_free_bytes{${GROUP}}`]: '60x10 25x20 60x18 40x70',
    }
    expect(ruleProblems(inBothTexts(samples, fired('50m', '50m'), fired('60m', '30s', ['MosaikDiskShort', ''])))).toBeUndefined()
  })

  it('a failed job fires although retention has removed it, and the waiting jobs of a paused queue do not', () => {
    const samples = {
      ...BACKGROUND,
      [`mosaik_collections_jobs_failures*{${GROUP}}`]: '0x50 1x70',
      [`mosaik_collections_jobs_oldest_waiting_seconds{${GROUP}}`]: '0+60x120',
      [`mosaik_collections_jobs_paused{${GROUP}}`]: '1x120',
    }
    expect(ruleProblems(inBothTexts(samples, fired('60m', '1h', ['MosaikJobsFailed', 'invoices'])))).toBeUndefined()
  })

  it('a queue of a database fires under its own name, although another is paused', () => {
    const samples = {
      ...BACKGROUND,
      [`mosaik_collections_jobs_failures*{${GROUP},store="c"}`]: '0x50 1x70',
      [`mosaik_collections_jobs_oldest_waiting_seconds{${GROUP},store="c"}`]: '0+60x120',
      [`mosaik_collections_jobs_paused{${GROUP},store="d"}`]: '1x120',
    }
    expect(
      ruleProblems(inBothTexts(samples, fired('60m', '1h', ['MosaikJobsFailed', 'mails'], ['MosaikJobsWaiting', 'mails']))),
    ).toBeUndefined()
  })

  it('each deployment has its own alerts, although they share their ids and one has paused its queue', () => {
    const [production, staging] = ['production', 'staging'].map((name) => `cluster="eu",env="${name}",namespace="${name}",job="${name}"`)
    const replica = (labels: string, paused: number): Samples => ({
      [`mosaik_collections_jobs{${labels},network="n",group="g",state="failed"}`]: '1x30',
      [`mosaik_collections_topic_lag{${labels},network="n",group="g",cursor="c"}`]: '2000x30',
      [`mosaik_collections_jobs_oldest_waiting_seconds{${labels},network="n",group="g"}`]: '1000x30',
      [`mosaik_collections_jobs_paused{${labels},network="n",group="g"}`]: `${paused}x30`,
    })
    const samples = {
      ...BACKGROUND,
      ...replica(`${production},instance="a"`, 0),
      ...replica(`${production},instance="b"`, 0),
      ...replica(`${staging},instance="c"`, 1),
      ...replica(`${production},instance="d",stage="a label that the rules do not know"`, 1),
    }
    const alerts = ['MosaikJobsFailed', 'MosaikCursorLagging'].flatMap((alert) => [`"${alert}",${production}`, `"${alert}",${staging}`])
    const check = {
      expr: 'count by (alertname, cluster, env, namespace, job) (ALERTS{alertstate="firing"})',
      eval_time: '20m',
      exp_samples: [...alerts, `"MosaikJobsWaiting",${production}`].map((labels) => ({ labels: `{alertname=${labels}}`, value: 1 })),
    }
    expect(ruleProblems(inBothTexts(samples, check).slice(1))).toBeUndefined()
  })

  it('an offline client fires although it keeps changing its replica, and no replica is scraped', () => {
    const samples = {
      [`mosaik_collections_info{${GROUP},store="d",name="shop",kind="database"}`]: '1x5',
      [`mosaik_groups_client_online{${GROUP},replica="a"}`]: '0 stale 0 stale 0',
      [`mosaik_groups_client_online{${GROUP},replica="b"}`]: '_ 0 stale 0 stale',
    }
    expect(ruleProblems(inBothTexts(samples, fired('4m', '30s', ['MosaikClientOffline', 'shop'])))).toBeUndefined()
  })

  it('an old event does not fire again after scrapes have failed', () => {
    const gap = '1x30 stale _x10 1x80'
    const samples = { ...BACKGROUND, [`mosaik_groups_raft_term{${GROUP}}`]: gap, [`mosaik_groups_raft_diverged*{${GROUP}}`]: gap }
    expect(ruleProblems(inBothTexts(samples, fired('90m', '70m')))).toBeUndefined()
  })
})
