import type { Refusal } from './registry-protocol.ts';

export type PackageErrorCode =
  | Exclude<Refusal['code'], 'downloading'>
  | 'no-version'
  | 'unsupported'
  | 'bad-archive'
  | 'changed';

/** A package cannot be installed. The message is for the form, with the cause and a remedy. */
export class PackageError extends Error {
  override readonly name = 'PackageError';

  constructor(
    readonly code: PackageErrorCode,
    message: string,
  ) {
    super(message);
  }
}
