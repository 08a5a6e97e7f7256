const SIGNS: readonly (readonly [RegExp, string])[] = [
  [/[\r\n]$/, 'ends with a line break'],
  [/^\ufeff/, 'begins with a byte order mark'],
  [/^\s|\s$/, 'begins or ends with white space'],
  [/^["'“‘].*["'”’]$/s, 'is enclosed in quotes'],
  [/\s#\s/, 'ends with a comment'],
  [/\$[{(][a-z_][^$]*[})]|\{\{[^{]+\}\}|(?:^|[/\\])(?:\$[a-z_]\w*|%\w+%)(?:$|[/\\])/i, 'contains a variable that was not expanded'],
  [/^~[/\\]/, 'begins with a ~ that was not expanded'],
]

/**
 * Describes what an env file, a template or an editor has probably left in a setting, such as "ends with a line break".
 * The description never quotes the text. Callers warn and keep the text: a trimmed secret or name would split a running
 * network, and a trimmed path would abandon its data.
 */
export function strayCharacters(text: string): string | undefined {
  return SIGNS.find(([sign]) => sign.test(text))?.[1]
}
