import { MosaikError } from '@mosaik/node'

/** The version of the directory's format. Each log and each base's description has it. */
export const HISTORY_FORMAT = 1

export function checkFormat(format: number, file: string): void {
  if (format <= HISTORY_FORMAT) return
  const message = `${file} has the format ${format}, but this release reads only format ${HISTORY_FORMAT}; use the release that has written it`
  throw new MosaikError('ERR_UNSUPPORTED', message)
}
