// Detects loopback host names, whose links do not work from any other machine.

const loopback = /^(?:(?:.+\.)?localhost|127(?:\.\d{1,3}){3}|\[::1\])$/i;

/** `hostname` is in the form of `location.hostname`. */
export const isLoopbackHostname = (hostname: string): boolean => loopback.test(hostname);
