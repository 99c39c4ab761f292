// The entry point of `import ... from 'lull'` in Node.
export { connect, type NodeConnectOptions, type NodeNet } from './connect.ts';
export { sharedFiles } from './shared-files.ts';
export { ItemError, LullError } from '../sdk/errors.ts';
export type * from '../sdk/public/types.ts';
