// The entry point of /sdk.js, the self-contained module that pages of other origins import.
export { connect } from './connect.ts';
export { ItemError, LullError } from '../errors.ts';
export type * from '../public/types.ts';
