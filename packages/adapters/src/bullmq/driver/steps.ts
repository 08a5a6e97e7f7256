/** Makes steps until nothing remains, and returns the ids of all. */
export async function inSteps<Progress>(
  first: Progress,
  step: (progress: Progress) => Promise<{ ids: string[]; rest: Progress | undefined }>,
): Promise<string[]> {
  const all: string[] = []
  for (let progress: Progress | undefined = first; progress !== undefined;) {
    const { ids, rest } = await step(progress)
    all.push(...ids)
    progress = rest
  }
  return all
}
