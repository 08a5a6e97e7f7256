import { type ESTree, parseSync, Visitor } from 'rolldown/utils'

type Edit = readonly [start: number, end: number, text: string]

/**
 * Rewrites a chunk so that its classes are defined at their first use. A node uses few of them in order to listen, and V8
 * only skims a class that is inside a function. In a module, that must not be an arrow function.
 *
 * A class is left as it is if it has static state, or if its name occurs anywhere but after `new`, `instanceof` or
 * `extends`, or before a dot. That includes an export, and another variable of the same name.
 */
export function withLazyClasses(file: string, code: string): string {
  const { program } = parseSync(file, code)
  const names: ESTree.Node[] = []
  const uses = new Set<ESTree.Node | null>()
  new Visitor({
    Identifier: (node) => names.push(node),
    NewExpression: ({ callee }) => uses.add(callee),
    BinaryExpression: ({ operator, right }) => operator === 'instanceof' && uses.add(right),
    ClassExpression: ({ superClass }) => uses.add(superClass),
    MemberExpression: ({ object }) => uses.add(object),
  }).visit(program)
  const occurrences = Map.groupBy(names, ({ start, end }) => code.slice(start, end))

  const edits = program.body.flatMap((statement, index): Edit[] => {
    if (statement.type !== 'VariableDeclaration' || statement.kind !== 'var') return []
    const [{ id, init }] = statement.declarations as [ESTree.VariableDeclarator]
    if (id.type !== 'Identifier' || init?.type !== 'ClassExpression' || init.body.body.some(isStaticState)) return []
    const others = occurrences.get(id.name)!.filter((node) => node !== id && node !== init.id)
    if (!others.every((node) => uses.has(node))) return []
    const define = `$${index.toString(36)}$`
    return [
      [id.start, id.start, `${id.name}; function ${define}() { return `],
      [init.end, init.end, ' }'],
      ...others.map(({ start, end }): Edit => [start, end, `(${id.name} ?? ${define}())`]),
    ]
  })
  edits.sort(([a], [b]) => a - b)
  return edits.map(([start, , text], i) => code.slice(edits[i - 1]?.[1] ?? 0, start) + text).join('') + code.slice(edits.at(-1)?.[1] ?? 0)
}

function isStaticState(member: ESTree.ClassElement): boolean {
  return member.type === 'StaticBlock' || (member.type !== 'MethodDefinition' && member.static)
}
