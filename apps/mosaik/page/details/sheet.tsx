import type { ComponentChildren, VNode } from 'preact'
import type { PageState } from '../../src/ui/types.ts'
import { noticesOf } from '../notices.ts'
import { HOME } from '../route.ts'
import type { Selection } from '../route.ts'

interface SheetProps {
  readonly kind: string
  readonly title: string
  readonly state?: ComponentChildren
  readonly children: ComponentChildren
}

export function Sheet({ kind, title, state, children }: SheetProps): VNode {
  return (
    <section class="card sheet" aria-label={`${kind} ${title}`}>
      <header>
        <div>
          <small>{kind}</small>
          <h2>{title}</h2>
        </div>
        {state}
        <a class="close" href={HOME} aria-label="Close" title="Close (Esc)">
          ✕
        </a>
      </header>
      {children}
    </section>
  )
}

/** Shows pairs of label and value. Pairs whose value is undefined are left out. */
export function FactList({ facts }: { readonly facts: Readonly<Record<string, ComponentChildren>> }): VNode {
  return (
    <dl>
      {Object.entries(facts)
        .filter(([, value]) => value !== undefined)
        .map(([name, value]) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>{value}</dd>
          </div>
        ))}
    </dl>
  )
}

/** Shows the alert about this node, group or stream, if there is one. */
export function Cause({ page, kind, id }: { readonly page: PageState } & Selection): VNode | null {
  const notice = noticesOf(page).find(({ about }) => about.kind === kind && about.id === id)
  if (notice === undefined) return null
  return (
    <p class={`cause ${notice.severity}`}>
      <b>{notice.title}.</b> {notice.text}
    </p>
  )
}
