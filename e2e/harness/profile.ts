// The tests use the command line's browser profiles.
export * from '../../web/client/node/chromium/profile.ts';
