/** How adapters reach the site's server: from its own page, or from Node. */
export interface SiteAccess {
  readonly url: URL;
  readonly fetch: (path: string, init?: RequestInit) => Promise<Response>;
}

export const thisPagesSite = (): SiteAccess => ({
  url: new URL(location.href),
  fetch: (path, init) => fetch(path, init),
});
