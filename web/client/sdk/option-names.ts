// Notices misspelt options, and names those that have no table in web/client/api. /sdk.js includes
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
import { unknownNamesIn, type NameRules } from '../../kernel/lib/unknown-names.ts';
import { badInput } from './errors.ts';
import { warnOnConsole } from './lib/notifier.ts';

/** The compiler keeps the names in step with the type. */
export const namesOf = <Options>(names: Record<keyof Options, true>): string[] =>
  Object.keys(names);

/** The option that restricts an app's callers, and what users may guess that it is called. */
export const accessNames = ['access', 'invited', 'private', 'public', 'visibility', 'password'];

export const optionNames = {
  app: { known: ['credential'] },
  appCode: {
    known: namesOf<AppCode>({ onCall: true, save: true, restore: true }),
    protective: ['access'],
    noun: 'app function',
  },
  connect: {
    known: namesOf<ConnectOptions>({ identity: true, signal: true, timeoutMs: true }),
    // A private network is named by the URL. With these, jobs would go to the public one.
    protective: ['invite', 'network', 'networkKey'],
  },
  donate: { known: ['finish'] },
  each: { known: namesOf<EachOptions>({ order: true, onError: true }) },
  get: { known: namesOf<GetOptions>({ signal: true, onProgress: true }) },
  inputs: { known: ['items', 'range', 'lines', 'chunks', 'bytes', 'files', 'table'] },
  put: {
    known: namesOf<PutOptions>({
      name: true,
      type: true,
      expiresAt: true,
      signal: true,
      onProgress: true,
    }),
  },
  reduced: { known: namesOf<ReduceOptions>({ acknowledge: true, onProgress: true }) },
  stream: { known: namesOf<StreamOptions>({ order: true, encoded: true, partial: true }) },
};

const unknownIn = (options: unknown, rules: NameRules) =>
  typeof options === 'object' && options !== null ? unknownNamesIn(options, rules) : [];

/** @throws LullError 'bad-input' for any unknown option */
export function refuseUnknown(options: unknown, known: readonly string[]): void {
  const [unknown] = unknownIn(options, { known });
  if (unknown !== undefined) throw badInput(unknown.message);
}

const warned = new Set<string>();

/**
 * Warns once of each unknown option, where earlier releases ignored them.
 * @throws LullError 'bad-input' if ignoring one would expose something
 */
export function noticeUnknown(options: unknown, rules: NameRules, warn = warnOnConsole): void {
  for (const { message, exposes } of unknownIn(options, rules)) {
    if (exposes) throw badInput(message);
    if (!warned.has(message)) warn(message);
    warned.add(message);
  }
}
