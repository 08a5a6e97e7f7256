import type { ComponentChildren, VNode } from 'preact'

interface ButtonProps {
  /** Whether the button does nothing for now. */
  readonly isBlocked: boolean
  readonly class?: string
  /** Without it, the button submits its form. */
  readonly onClick?: () => void
  readonly children: ComponentChildren
}

/** A button that keeps the keyboard's focus while it is blocked, which a disabled one would lose. */
export function Button({ isBlocked, class: look, onClick, children }: ButtonProps): VNode {
  const press = (event: MouseEvent): void => {
    if (isBlocked) event.preventDefault()
    else onClick?.()
  }
  return (
    <button type={onClick === undefined ? 'submit' : 'button'} class={look} aria-disabled={isBlocked} onClick={press}>
      {children}
    </button>
  )
}
