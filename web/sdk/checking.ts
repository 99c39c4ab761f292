// The options `redundancy` and `compare`: what may be wrong with them, and what they become in a job's manifest.
import { mathFingerprint } from '../kernel/lib/math-fingerprint.ts';
import { closeMax, closeMin } from '../kernel/lib/rounded.ts';
import { comparatorCharsMax } from '../kernel/limits.ts';
import { ledgerContract } from '../kernel/protocol/contracts/ledger.ts';
import { isStoppableWith, type Checking, type JobManifest, type SharedFile } from '../kernel/protocol/job-manifest.ts';
import type { Bus } from '../kernel/service.ts';
import { badInput } from './errors.ts';
import type { JobSpec } from './types.ts';

/** @throws LullError 'bad-input' */
export function checkChecking({ redundancy = 1, compare, runtime, checkpoints }: JobSpec): void {
  if (redundancy === 'intervals' && (runtime !== 'wasi' || checkpoints === false))
    throw badInput("redundancy: 'intervals' is for compiled programs with checkpoints. Use 'adaptive' for other jobs.");
  if (compare === undefined) return;
  if (redundancy === 1) throw badInput("compare is for jobs whose results are checked: add redundancy: 'adaptive'.");
  if (redundancy === 'intervals') throw badInput('Intervals are compared bit by bit, so leave out compare.');
  const [[name, value] = [], ...more] = Object.entries<unknown>({ ...compare }).filter(([, given]) => given !== undefined);
  if (more.length > 0 || !(name === 'close' || name === 'module' || (name === 'sameEngine' && value === true)))
    throw badInput("compare is { close: 1e-9 }, { sameEngine: true } or { module: 'export default (a, b) => ...' }: one of the three.");
  if (name === 'close' && !(typeof value === 'number' && value >= closeMin && value <= closeMax))
    throw badInput(`compare is { close }, a number from ${closeMin} to ${closeMax}, such as { close: 1e-9 }.`);
  if (name === 'module' && !(typeof value === 'string' && /\bexport\b/.test(value) && value.length <= comparatorCharsMax))
    throw badInput(`compare.module is the text of an ES module, up to ${comparatorCharsMax} characters: 'export default (a, b) => ...'.`);
}

/** A program that could not be made stoppable has no intervals, so two people compute all of it. */
export const redundancyOf = ({ redundancy = 1 }: JobSpec, files: readonly SharedFile[]): JobManifest['redundancy'] =>
  redundancy === 'intervals' && !isStoppableWith(files) ? 2 : redundancy;

export async function checkingFields(bus: Bus, { redundancy = 1, compare = {} }: JobSpec): Promise<Checking> {
  if (redundancy === 1) return {};
  // Whoever has a good record in the submitter's earlier jobs is believed from the start.
  const reply = redundancy === 'adaptive' ? await bus.ask(ledgerContract, 'people', 'lookup', {}) : undefined;
  const known = reply?.ok ? reply.value.body.known : [];
  return {
    votes: 2,
    ...(known.length > 0 && { known }),
    ...(compare.close !== undefined && { close: compare.close }),
    ...(compare.module !== undefined && { comparator: compare.module }),
    ...(compare.sameEngine && { math: mathFingerprint() }),
  };
}
