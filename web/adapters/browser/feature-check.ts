// Detects missing browser features that Lull requires, and describes the problem and its remedy.

export interface MissingFeature {
  readonly what: string;
  readonly toDo: string;
}

/**
 * The newest required feature is Ed25519 in Chromium and AbortSignal.any in Safari. For Firefox
 * this is the oldest version tested.
 */
export const supportedBrowsers =
  'Lull requires Chrome or Edge 137, Firefox 140, or Safari 17.4 or later.';

/** Undefined if this browser, at this address, has everything that is needed. */
export function missingFeature(): MissingFeature | undefined {
  if (!isSecureContext) {
    return {
      what: 'Lull requires a secure connection',
      toDo: `The browser features that Lull needs are available only over https and on localhost. Open the site over https, or ask its operator to set TLS_CERT and TLS_KEY.`,
    };
  }
  if (
    typeof Worker === 'undefined' ||
    typeof WebAssembly === 'undefined' ||
    !('any' in AbortSignal)
  ) {
    return { what: 'This browser is too old for Lull', toDo: supportedBrowsers };
  }
  return undefined;
}

/** Why this browser cannot reach other tabs on this site; undefined if it can. */
export const missingTransport = (site: { readonly relay: boolean }): string | undefined =>
  typeof RTCPeerConnection === 'undefined' && !site.relay
    ? 'This browser has no WebRTC, and this site has no relay. Check whether an extension or a policy disables WebRTC, or ask the site’s operator to turn on the relay.'
    : undefined;
