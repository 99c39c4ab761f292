// Refuses misspelt options, and names those that have no table in web/client/api. /sdk.js includes
// this file.
import type { AppCode } from '../api/app-types.ts';
import type { ConnectOptions } from '../api/connection-types.ts';
import type {
  EachOptions,
  GetOptions,
  PutOptions,
  ReduceOptions,
  StreamOptions,
} from '../api/types.ts';
import { unknownNamesIn } from '../../lib/unknown-names.ts';
import { badInput } from './errors.ts';

/** The compiler keeps the names in step with the type. */
export const namesOf = <Options>(names: Record<keyof Options, true>): string[] =>
  Object.keys(names);

export const optionNames = {
  app: ['credential'],
  appCode: namesOf<AppCode>({ onCall: true, save: true, restore: true }),
  connect: namesOf<ConnectOptions>({ identity: true, signal: true, timeoutMs: true }),
  donate: ['finish'],
  each: namesOf<EachOptions>({ order: true, onError: true }),
  get: namesOf<GetOptions>({ signal: true, onProgress: true }),
  put: namesOf<PutOptions>({
    name: true,
    type: true,
    expiresAt: true,
    signal: true,
    onProgress: true,
  }),
  reduced: namesOf<ReduceOptions>({ acknowledge: true, onProgress: true }),
  stream: namesOf<StreamOptions>({ order: true, encoded: true, partial: true }),
};

/** @throws LullError 'bad-input' for any unknown option */
export function refuseUnknown(options: unknown, known: readonly string[], noun = 'option'): void {
  if (typeof options !== 'object' || options === null) return;
  const [unknown] = unknownNamesIn(options, { known, noun });
  if (unknown !== undefined) throw badInput(unknown.message);
}
