/** Returns the header that a browser sends after it has opened `url`, which `mosaik ui` has printed. */
export function cookieFor(url: string | URL): { readonly cookie: string } {
  const { port, hash } = new URL(url)
  return { cookie: `mosaik-${port}=${hash.replace('#token=', '')}` }
}
