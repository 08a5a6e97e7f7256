import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { parse } from 'yaml'

const read = (name: string): string => readFileSync(new URL(`service/${name}`, import.meta.url), 'utf8')
const [runAsUser, runAsGroup] = /^USER (\d+):(\d+)$/m.exec(read('Dockerfile'))!.slice(1).map(Number)

it.each([
  ['deployment', ['pod-template-hash'], {}],
  ['statefulset', undefined, { fsGroup: runAsGroup }],
])('the pods of %s.yaml spread, have their memory set, and meet Pod Security restricted', (name, matchLabelKeys, volume) => {
  const { metadata, spec } = parse(read(`kubernetes/${name}.yaml`)).spec.template
  const spread = { maxSkew: 1, whenUnsatisfiable: 'ScheduleAnyway', labelSelector: { matchLabels: metadata.labels }, matchLabelKeys }
  expect(spec.topologySpreadConstraints).toEqual(
    ['topology.kubernetes.io/zone', 'kubernetes.io/hostname'].map((topologyKey) => ({ ...spread, topologyKey })),
  )
  expect(spec.securityContext).toMatchObject({
    runAsNonRoot: true,
    runAsUser,
    runAsGroup,
    seccompProfile: { type: 'RuntimeDefault' },
    ...volume,
  })
  expect(spec.containers).toMatchObject([
    {
      securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
      resources: { requests: { memory: '512Mi' }, limits: { memory: '512Mi' } },
      env: expect.arrayContaining([
        { name: 'MOSAIK_ZONE', valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } } },
      ]),
    },
  ])
})
