const OUT_OF_RESOURCES: readonly unknown[] = ['EMFILE', 'ENFILE', 'ENOMEM', 'ENOBUFS']

/** Returns true if a system call failed for lack of file descriptors or memory. Such an error says nothing about the file or the peer. */
export const isOutOfResources = (error: unknown): boolean => OUT_OF_RESOURCES.includes((error as { readonly code?: unknown }).code)
