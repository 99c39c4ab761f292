import { networkInterfaces } from 'node:os';

/**
 * Whether loopback is this machine's only address. WebRTC stacks ignore it unless they are told
 * otherwise.
 */
export const isOffline = (): boolean =>
  Object.values(networkInterfaces()).every((addresses = []) =>
    addresses.every(({ internal }) => internal),
  );
