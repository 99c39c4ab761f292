/**
 * A loopback address that belongs to this process, for Redis and nginx, which cannot bind any free
 * port. Linux answers on all of 127.0.0.0/8, and no two running processes have the same id.
 */
export const ownAddress = [
  127,
  1 + (process.pid >> 16),
  (process.pid >> 8) & 255,
  process.pid & 255,
].join('.');
