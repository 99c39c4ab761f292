// Implements lull.wrap(): each call becomes an item of an open job, and resolves with its result.
import type { Clock } from '../../../platform/ports.ts';
import { badInput, ItemError, thrownErrorOf } from '../errors.ts';
import { ModuleFile, moduleFileOf } from '../functions/module-file.ts';
import { callsModuleSourceOf } from '../functions/serialize-function.ts';
import { checkOptions } from '../argument-checks.ts';
import type {
  CallOptions,
  ItemFailure,
  JobSpec,
  Lull,
  Wrapped,
  WrapOptions,
} from '../../api/types.ts';
import { asyncDispose } from '../lib/disposal.ts';
import { captureOptions } from '../inputs/capture-inputs.ts';
import { refuseUnknown } from '../option-names.ts';
import type { Preflight } from '../functions/preflight.ts';
import { CallBatcher, type CodeFor } from './call-batcher.ts';

/** @throws LullError 'bad-input' if `fn` is not a function, or cannot be sent */
export function wrap(
  map: Lull['map'],
  preflight: Preflight,
  clock: Pick<Clock, 'wall' | 'after'>,
  fn: ((...args: never[]) => unknown) | URL,
  given?: WrapOptions,
): Wrapped<unknown[], unknown> {
  checkOptions(given);
  const { rethrow = false, ...options } = captureOptions(given ?? {});
  if (typeof rethrow !== 'boolean') throw badInput('"rethrow" must be true or false.');
  if (typeof fn !== 'function' && !(fn instanceof URL))
    throw badInput('wrap() takes a function. For module source, use map().');
  const code = moduleFileOf(fn, options, true) ?? (fn as (...args: never[]) => unknown);
  const codeFor =
    code instanceof ModuleFile
      ? bundlerOf(code, preflight, options.shared)
      : linkerOf(code, preflight);
  const calls = new CallBatcher(map, clock, codeFor, rethrow ? thrownErrorOf : itemErrorOf, {
    name: code.name || 'wrap',
    transient: true,
    autoRelease: options.expiresAt === undefined,
    ...options,
  });
  const close = () => calls.close();
  return Object.assign((...args: unknown[]) => calls.call(args), {
    with(callOptions: CallOptions) {
      checkOptions(callOptions ?? null);
      refuseUnknown(callOptions, ['signal']);
      const { signal } = callOptions;
      return (...args: unknown[]) => calls.call(args, signal);
    },
    close,
    [asyncDispose]: close,
  });
}

function bundlerOf(file: ModuleFile, preflight: Preflight, shared: JobSpec['shared']): CodeFor {
  return async () => {
    await preflight.bundle(file, shared);
    return file;
  };
}

function linkerOf(fn: (...args: never[]) => unknown, preflight: Preflight): CodeFor {
  const source = callsModuleSourceOf(fn);
  let linked: Promise<string> | undefined;
  return () => (linked ??= preflight.link(source, [fn], 'call'));
}

function itemErrorOf(failure: ItemFailure, index: number): ItemError {
  const error = new ItemError(index, failure);
  // The caller knows which call it was, so the message need not name the item.
  error.message = failure.message;
  return error;
}
