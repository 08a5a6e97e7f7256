/** Writes the executable of the program in the current directory, after its build. */
import { writeFileSync } from 'node:fs'
import { launcher } from './portable-build.ts'

writeFileSync('dist/bin.js', launcher('./main.js'), { mode: 0o755 })
