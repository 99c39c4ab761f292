// The code policy: which code the operator has approved, and the minimum version at which an app
// may accept calls.
import * as v from 'valibot';
import { modulePathsOf, type Layer } from '../jobs/syscall-layer-types.ts';
import { denyEntriesMax } from '../limits.ts';
import { isSharedData, type SharedFile } from '../jobs/job-manifest.ts';
import { amount, hashSchema, listOf, positive, text } from '../schemas.ts';

export const noteCharsMax = 100;

export const codePolicySchema = v.strictObject({
  v: v.literal(1),
  version: positive,
  signedAt: amount,
  /** Code that needs no credential. */
  approved: listOf(v.strictObject({ hash: hashSchema, note: text(noteCharsMax) }), denyEntriesMax),
  minimumVersions: listOf(v.strictObject({ app: hashSchema, version: positive }), denyEntriesMax),
});
export type CodePolicy = v.InferOutput<typeof codePolicySchema>;

/** What the manifest of a job or an app says about its code. */
export interface Code {
  readonly codeHash: string;
  readonly runtime: string;
  readonly shared?: readonly Pick<SharedFile, 'role'>[] | undefined;
  readonly layers?: readonly Layer[] | undefined;
  readonly comparator?: string | undefined;
}

/**
 * Whether the hash covers all that donors execute. It does not cover compiled programs, wheels,
 * pickles, layer modules or a comparator.
 */
export const isApprovable = ({ runtime, shared = [], layers, comparator }: Code): boolean =>
  runtime === 'js' &&
  comparator === undefined &&
  modulePathsOf(layers).length === 0 &&
  shared.every(isSharedData);

export const withoutApproval = (
  { approved }: CodePolicy,
  hash: string,
): Pick<CodePolicy, 'approved'> => ({
  approved: approved.filter((entry) => entry.hash !== hash),
});

export const withApproval = (
  policy: CodePolicy,
  hash: string,
  note: string,
): Pick<CodePolicy, 'approved'> => ({
  approved: [...withoutApproval(policy, hash).approved, { hash, note }],
});

/** Every app begins at version 1, so that removes the requirement. */
export const withMinimumVersion = (
  { minimumVersions }: CodePolicy,
  app: string,
  version: number,
): Pick<CodePolicy, 'minimumVersions'> => ({
  minimumVersions: [
    ...minimumVersions.filter((entry) => entry.app !== app),
    ...(version > 1 ? [{ app, version }] : []),
  ],
});
