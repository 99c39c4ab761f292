// The inverse of sdk/submit/to-manifest.ts: the options that would submit a stored job again.
import { usesCheckpoints } from '../../data/text/code/uses-checkpoints.ts';
import { localSettings } from '../../data/values/local-settings.ts';
import { itemMsDefault, jobItemsMax, jobLifeMsDefault } from '../../protocol/limits.ts';
import type { JobSummary } from '../../protocol/contracts/ledger.ts';
import { hasCheckpoints } from '../../protocol/jobs/job-manifest.ts';
import { defaultRedundancy } from './job-spec.ts';
import { descriptorOf } from './runtimes.ts';
import type { JobSpec } from './types.ts';

type Content = 'code' | 'reduce' | 'args' | 'inputs' | 'shared' | 'packages' | 'programs';

/**
 * The options of a stored job, in which undefined stands for the default. Every key is required, so
 * that the compiler notices a new option.
 */
export type StoredOptions = {
  readonly [Name in keyof Required<Omit<JobSpec, Content | 'signal' | 'expiresAt'>>]: JobSpec[Name];
} & { readonly lifeMs: number | undefined };

const unless = <T>(value: T, usual: T) => (value === usual ? undefined : value);

/** Returns a stored job's options, with its priority and layers as they were last set. */
export async function fromManifest(
  { manifest, priority, layers }: Pick<JobSummary, 'manifest' | 'priority' | 'layers'>,
  code: string,
): Promise<StoredOptions> {
  const { runtime, open, redundancy, itemMs, totalMs, memoryMiB, close, comparator } = manifest;
  const lifeMs = unless(manifest.expires - manifest.createdAt, jobLifeMsDefault);
  const own = localSettings();
  const savesByDefault =
    descriptorOf(runtime).checkpoints === 'transparent'
      ? itemMs > itemMsDefault
      : await usesCheckpoints(runtime, code);
  return {
    name: manifest.name,
    runtime,
    open,
    transient: manifest.transient,
    keepFiles: manifest.keepFiles,
    lifeMs,
    autoRelease: unless(manifest.autoRelease === true, lifeMs === undefined),
    priority: unless(priority, 0),
    failuresMax: unless(manifest.failuresMax, open ? jobItemsMax : manifest.input.items),
    limits: {
      ...(itemMs !== itemMsDefault && { itemMs }),
      ...(totalMs !== undefined && { totalMs }),
      ...(memoryMiB !== undefined && { memoryMiB }),
    },
    redundancy: manifest.own ? unless(redundancy, defaultRedundancy(manifest)) : redundancy,
    wrongMax: manifest.wrongMax,
    compare: {
      ...(close !== undefined && { close }),
      ...(comparator !== undefined && { module: comparator }),
      ...(manifest.math !== undefined && { sameEngine: true }),
    },
    checkpoints: hasCheckpoints(manifest) || (savesByDefault ? false : undefined),
    layers,
    purpose: manifest.purpose as JobSpec['purpose'],
    seed: manifest.seed,
    timeZone: unless(manifest.timeZone, own.timeZone),
    locale: unless(manifest.locale, own.locale),
  };
}
