import { MosaikError } from '@mosaik/core'
import { check } from '@mosaik/core/internal'

const MAX_LENGTH = 4_096

/** Splits a subject or a pattern at its dots. Throws `ERR_INVALID_OPTION`. */
export function subjectTokens(name: 'subject' | 'pattern', text: string): string[] {
  const tokens = check.text<string>(name, text, { max: MAX_LENGTH }).split('.')
  const refuse = (rule: string): never => {
    throw new MosaikError('ERR_INVALID_OPTION', `the ${name} ${JSON.stringify(text)} ${rule}`, { value: text })
  }
  if (tokens.includes('')) refuse('has an empty part; separate its parts by single dots, as in orders.eu.new')
  if (name === 'subject' && (tokens.includes('*') || tokens.includes('>'))) refuse('has a wildcard; only subscribe() takes * and >')
  if (tokens.slice(0, -1).includes('>')) refuse('continues after >; use * to match a single part')
  return tokens
}

/** Finds the patterns that match a subject, without looking at the others. */
export class SubjectTree<T> {
  #items: Set<T> | undefined
  #children: Map<string, SubjectTree<T>> | undefined

  add(pattern: readonly string[], item: T, depth: number = 0): void {
    const token = pattern[depth]
    if (token === undefined) return void (this.#items ??= new Set()).add(item)
    const child = this.#children?.get(token) ?? new SubjectTree<T>()
    ;(this.#children ??= new Map()).set(token, child)
    child.add(pattern, item, depth + 1)
  }

  /** Returns whether the tree is empty now. */
  delete(pattern: readonly string[], item: T, depth: number = 0): boolean {
    const token = pattern[depth]
    if (token === undefined) this.#items?.delete(item)
    else if (this.#children?.get(token)?.delete(pattern, item, depth + 1) === true) this.#children.delete(token)
    return !this.#items?.size && !this.#children?.size
  }

  match(subject: readonly string[], depth: number = 0, found: T[] = []): T[] {
    const token = subject[depth]
    if (token === undefined) for (const item of this.#items ?? []) found.push(item)
    else {
      this.#children?.get(token)?.match(subject, depth + 1, found)
      this.#children?.get('*')?.match(subject, depth + 1, found)
      this.#children?.get('>')?.match(subject, subject.length, found)
    }
    return found
  }
}
