/** Undefined if the library has no binary for this machine, or that does not load. */
export const nativeWebRtc = await import('node-datachannel/polyfill').catch(() => undefined);
