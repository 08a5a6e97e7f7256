import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { post, reconnect } from './live.ts'

/** Asks for the token, if the URL had none or `mosaik ui` has restarted. */
export function LoginForm(): VNode {
  const [problem, setProblem] = useState('')
  const open = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault()
    const token = String(new FormData(event.currentTarget as HTMLFormElement).get('token'))
    try {
      await post('api/session', { token: token.replace(/^.*#token=/, '').trim() })
      reconnect()
    } catch (error) {
      setProblem((error as Error).message)
    }
  }
  return (
    <form class="card lock" onSubmit={(event) => void open(event)}>
      <h1>mosaik</h1>
      <label>
        Token, as <code>mosaik ui</code> has printed it
        <input name="token" type="password" autocomplete="off" required autofocus />
      </label>
      <button>Open</button>
      <p role="alert" class="bad">
        {problem}
      </p>
    </form>
  )
}
