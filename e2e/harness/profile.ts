// The tests use the command line's browser profiles.
export * from '../../web/node/chromium/profile.ts';
