// The command line's browser profiles are those of the tests.
export * from '../../web/node/chromium/profile.ts';
