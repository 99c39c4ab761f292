// Suggests why a site's frame did not load. Browsers do not tell the page.

const localHost =
  /^(?:(?:.+\.)?localhost|.+\.local|\[::1\]|(?:127|10|192\.168|172\.(?:1[6-9]|2\d|3[01]))(?:\.\d+)+)$/;

export function unreachableHint(site: string, pageHostname: string): string {
  const hint = 'Check the URL, and the frame-src policy of this page.';
  return localHost.test(new URL(site).hostname) && !localHost.test(pageHostname)
    ? `${hint} A public page needs permission to reach a local site, which Safari and notebooks may not offer: use a public https site.`
    : hint;
}
