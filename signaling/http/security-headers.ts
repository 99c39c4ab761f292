// Security headers for each kind of response: content security, framing and permissions policies.

/** A Host header that is safe to put into a policy: a name or address, with an optional port. */
const hostPattern = /^(?:[a-z0-9.-]+|\[[0-9a-f:.]+\])(?::\d{1,5})?$/i;

const commonHeaders: Readonly<Record<string, string>> = {
  'X-Content-Type-Options': 'nosniff',
  'Referrer-Policy': 'no-referrer',
  'Cross-Origin-Resource-Policy': 'same-origin',
};

/**
 * No text can become markup or script. `default` lets Workers start from this site's own files
 * (web/adapters/browser/trusted-types.ts).
 */
const trustedTypes = ["require-trusted-types-for 'script'", 'trusted-types default'];

const features = [
  'camera',
  'microphone',
  'geolocation',
  'payment',
  'usb',
  'serial',
  'hid',
  'midi',
  'display-capture',
];
const permissions = (allowed: readonly string[]) =>
  [...features, 'compute-pressure']
    .map((feature) => `${feature}=(${allowed.includes(feature) ? 'self' : ''})`)
    .join(', ');

/** For everything that is not a page: assets, JSON, text. */
export function fileHeaders(): Record<string, string> {
  return {
    ...commonHeaders,
    'Content-Security-Policy': "default-src 'none'; frame-ancestors 'none'",
  };
}

const socketsOf = (host: string | undefined) =>
  host !== undefined && hostPattern.test(host) ? ` ws://${host} wss://${host}` : '';

/**
 * For the pages of the site. Foreign code never runs in them, and neither does anything but our own
 * files.
 * @param host the request's Host: older browsers do not apply 'self' to WebSockets of the same host
 */
export function pageHeaders(
  host: string | undefined,
  allowedFeatures: readonly string[] = [],
): Record<string, string> {
  const policy = [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "img-src 'self' blob: data:",
    "font-src 'self'",
    `connect-src 'self'${socketsOf(host)}`,
    "worker-src 'self'",
    "frame-src 'self'",
    "manifest-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    ...trustedTypes,
  ];
  return {
    ...commonHeaders,
    'Content-Security-Policy': policy.join('; '),
    'Cross-Origin-Opener-Policy': 'same-origin',
    'Permissions-Policy': permissions(['compute-pressure', ...allowedFeatures]),
    'X-Frame-Options': 'DENY',
  };
}

/**
 * For /embed, through which pages of other sites reach the network. It is the only page that may be
 * framed, by any site. It draws nothing, frames nothing and learns nothing about the machine.
 */
export function embedHeaders(host: string | undefined): Record<string, string> {
  const policy = [
    "default-src 'none'",
    "script-src 'self'",
    `connect-src 'self'${socketsOf(host)}`,
    "worker-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    'frame-ancestors *',
    ...trustedTypes,
  ];
  return {
    ...commonHeaders,
    'Cross-Origin-Resource-Policy': 'cross-origin',
    'Content-Security-Policy': policy.join('; '),
    'Permissions-Policy': permissions([]),
  };
}

/**
 * For files that any page may import: /sdk.js, its types, the samples' files. They contain nobody's
 * data.
 */
export function sharedHeaders(): Record<string, string> {
  return {
    ...fileHeaders(),
    'Access-Control-Allow-Origin': '*',
    'Cross-Origin-Resource-Policy': 'cross-origin',
  };
}

/**
 * For our own scripts. A Worker gets the policy that its script was served with, not the page's
 * policy. So scripts carry the page's policy, and may also compile WebAssembly, which the codec
 * Worker needs for the erasure code. The page itself may not.
 */
export function scriptHeaders(host: string | undefined): Record<string, string> {
  const policy = pageHeaders(host)['Content-Security-Policy'] ?? '';
  return {
    ...fileHeaders(),
    'Content-Security-Policy': policy.replace(
      "script-src 'self'",
      "script-src 'self' 'wasm-unsafe-eval'",
    ),
  };
}

const metaPattern = /<meta\s[^>]*http-equiv=["']Content-Security-Policy["'][^>]*>/i;
const contentPattern = /\scontent=(?:"([^"]*)"|'([^']*)')/i;

/** The policy in a built page's own <meta>; undefined if it has none. */
export function metaPolicy(html: string): string | undefined {
  const content = contentPattern.exec(metaPattern.exec(html)?.[0] ?? '');
  const policy = content?.[1] ?? content?.[2];
  return policy
    ?.replaceAll('&quot;', '"')
    .replaceAll('&#39;', "'")
    .replaceAll('&amp;', '&')
    .replaceAll(/\s+/g, ' ')
    .trim();
}

/**
 * In Chromium this gives the frame shared memory, through which it pauses synchronous code. Unlike
 * COEP it isolates no other page. It also costs a process, so a frame can ask for a shared one.
 */
export const isolationHeaders = (url = ''): Record<string, string> =>
  url.endsWith('?shared-process')
    ? {}
    : { 'Document-Isolation-Policy': 'isolate-and-require-corp' };

/**
 * For the frame in which foreign code runs. It repeats the policy of the page's own <meta>, which
 * pins its bootstrap script by hash, and adds what a <meta> cannot say. `sandbox` keeps the page
 * without an origin even when someone opens it by its address.
 */
export function sandboxHeaders(html: string, url?: string): Record<string, string> {
  const policy = metaPolicy(html) ?? "default-src 'none'";
  return {
    ...commonHeaders,
    'Content-Security-Policy': `${policy.replace(/;$/, '')}; frame-ancestors 'self'; sandbox allow-scripts`,
    ...isolationHeaders(url),
    'Permissions-Policy': permissions([]),
  };
}
