// The part of a manifest that determines the time, the locale and the random numbers of a job's code.
import { sha256 } from '@noble/hashes/sha2.js';
import { hexOf } from '../../lib/bytes/bytes.ts';
import { encodeWire } from '../../lib/encoding/wire-codec.ts';
import { isChecked, type JobManifest } from '../jobs/job-manifest.ts';
import type { Semantics } from './sandbox-types.ts';

/** Before version 5, the clock of a seeded job starts at some instant of 2025. */
const seededEpochMs = 1_735_689_600_000;
const seededEpochSpanMs = 365 * 86_400_000;

type SemanticFields = Pick<
  JobManifest,
  'v' | 'createdAt' | 'redundancy' | 'rerun' | 'open' | 'timeZone' | 'locale' | 'votes' | 'math'
> & {
  readonly keepFiles?: true | undefined;
  readonly seed?: string | undefined;
  readonly input: { readonly items: number };
};

const hashOf = (text: string): string => hexOf(sha256(encodeWire(text)));

export function semanticsOf(jobId: string, manifest: SemanticFields): Semantics {
  const former = formerSemanticsOf(jobId, manifest);
  if (manifest.v < 5) return former;
  const { createdAt, rerun, open, input, timeZone = 'UTC', locale = 'en-US' } = manifest;
  const isRepeated = manifest.votes === 3 && isChecked(manifest);
  return {
    ...former,
    version: 5,
    epochMs: createdAt,
    timeZone,
    locale,
    ...(former.seeded && { secretSeed: jobId }),
    ...(isRepeated && { votes: 3 }),
    ...(isRepeated && manifest.math === undefined && { portableMath: true }),
    ...(manifest.keepFiles && { keepFiles: true }),
    ...(!open && { items: (rerun ?? input).items }),
  };
}

function formerSemanticsOf(jobId: string, manifest: SemanticFields): Semantics {
  const origin = manifest.rerun?.origin ?? { job: jobId, createdAt: manifest.createdAt };
  const unseeded = { seed: origin.job, epochMs: origin.createdAt };
  if (manifest.v < 3) return unseeded;
  const flags = { version: 3, ...(isChecked(manifest) && { checked: true as const }) } as const;
  if (manifest.seed === undefined) return { ...unseeded, ...flags };
  const seed = hashOf(`lull seed ${manifest.seed}`);
  return {
    seed,
    epochMs: seededEpochMs + (Number.parseInt(seed.slice(-12), 16) % seededEpochSpanMs),
    ...flags,
    seeded: true,
  };
}

/**
 * The reduce step runs with index 0, so it needs a seed of its own not to repeat the first item's
 * random numbers.
 */
export function reduceSemanticsOf(jobId: string, manifest: SemanticFields): Semantics {
  // Nobody repeats this step, so it keeps the browser's own numbers.
  const {
    votes: _,
    portableMath: __,
    ...semantics
  } = semanticsOf(jobId, { ...manifest, keepFiles: undefined });
  return { ...semantics, seed: hashOf(`lull reduce ${semantics.seed}`), runsOnce: true };
}
