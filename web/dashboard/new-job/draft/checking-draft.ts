// The form's checking settings, and their conversion to and from job options.
import * as v from 'valibot';
import { descriptorOf, type Runtime } from '../../../client/api/runtimes.ts';
import { defaultRedundancy, jobOptions } from '../../../client/api/job-spec.ts';
import { valueError } from '../../../client/api/option.ts';
import type { StoredOptions } from '../../../client/api/from-manifest.ts';
import { wrongMaxDefault } from '../../../protocol/limits.ts';
import type { JobManifest } from '../../../protocol/jobs/job-manifest.ts';
import type { JobSpec } from '../../../client/api/types.ts';
import { moduleError } from './code-validation.ts';

export const checkingSchema = v.strictObject({
  method: v.picklist(['adaptive', 'intervals', 'audited', '2', '3', '4', '5']),
  compare: v.picklist(['exact', 'close', 'sameEngine', 'module']),
  close: v.string(),
  module: v.string(),
  wrongMax: v.optional(v.string()),
});
export type CheckingDraft = v.InferOutput<typeof checkingSchema>;

/** The fields of the form that decide how a job is checked. */
interface CheckingFields {
  readonly runtime: Runtime;
  readonly checked: boolean | undefined;
  readonly checking: CheckingDraft;
}

export const defaultChecking: CheckingDraft = {
  method: 'adaptive',
  compare: 'exact',
  close: '1e-9',
  module: 'export default (a: number, b: number) =>\n  Math.abs(a - b) < 0.001;\n',
};

/**
 * Interval checks need transparent checkpoints, which only programs that Lull suspends itself have.
 */
export const offersIntervals = (runtime: Runtime): boolean =>
  descriptorOf(runtime).checkpoints === 'transparent';

/** Falls back to 'adaptive' if intervals were chosen under another runtime. */
export function redundancyOf({
  checking: { method },
  runtime,
}: CheckingFields): JobManifest['redundancy'] {
  if (method === 'intervals') return offersIntervals(runtime) ? method : 'adaptive';
  return method === 'adaptive' || method === 'audited' ? method : Number(method);
}

/** An audit cannot use a comparison module, which may have been chosen earlier. */
export const comparisonOf = ({ method, compare }: CheckingDraft): CheckingDraft['compare'] =>
  method === 'audited' && compare === 'module' ? 'exact' : compare;

export const wrongMaxOf = ({ wrongMax }: CheckingDraft): number =>
  Number(wrongMax ?? wrongMaxDefault);

/** Fills in what the network's default means, for a draft that leaves the choice to it. */
export function withDefaultCheck<D extends CheckingFields & { readonly open: boolean }>(
  draft: D,
  hasStrangers: boolean,
): D {
  if (draft.checked !== undefined) return draft;
  if (!hasStrangers) return { ...draft, checked: false };
  const method = `${defaultRedundancy(draft)}` as const;
  return { ...draft, checked: true, checking: { ...defaultChecking, method } };
}

export function checkingOptions(
  draft: CheckingFields,
): Pick<JobSpec, 'redundancy' | 'wrongMax' | 'compare'> {
  if (draft.checked !== true) return draft.checked === false ? { redundancy: 1 } : {};
  const redundancy = redundancyOf(draft);
  const { close, module, wrongMax } = draft.checking;
  const compare = comparisonOf(draft.checking);
  const method = {
    redundancy,
    ...(redundancy === 'audited' && wrongMax && { wrongMax: Number(wrongMax) }),
  };
  if (redundancy === 'intervals' || compare === 'exact') return method;
  const ways = {
    close: { close: Number(close) },
    module: { module },
    sameEngine: { sameEngine: true },
  } as const;
  return { ...method, compare: ways[compare] };
}

export function comparisonError(draft: CheckingFields): string | undefined {
  const { close, module } = checkingOptions(draft).compare ?? {};
  const { fields } = jobOptions.compare;
  if (close !== undefined) return valueError('The tolerance', fields.close, close);
  if (module === undefined) return undefined;
  return moduleError(module, '(a, b) => true') ?? valueError('The function', fields.module, module);
}

export const checkingOf = ({
  redundancy,
  wrongMax,
  compare: { close, module, sameEngine } = {},
}: Pick<StoredOptions, 'redundancy' | 'wrongMax' | 'compare'>): CheckingDraft => ({
  ...defaultChecking,
  ...(redundancy && redundancy !== 1 && { method: String(redundancy) as CheckingDraft['method'] }),
  ...(wrongMax && { wrongMax: String(wrongMax) }),
  ...(close && { compare: 'close', close: String(close) }),
  ...(module && { compare: 'module', module }),
  ...(sameEngine && { compare: 'sameEngine' }),
});
