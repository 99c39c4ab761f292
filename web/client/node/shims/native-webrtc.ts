/** The native WebRTC library, or undefined if it has no binary that loads on this machine. */
export const nativeWebRtc = await import('node-datachannel/polyfill').catch(() => undefined);
