// A job as its submitter has signed it. The job's id is the SHA-256 of the encoded manifest (rule
// 1).
import * as v from 'valibot';
import { softExpirySchema } from '../objects/retention-record.ts';
import type { IdentityId } from '../../lib/ids.ts';
import { largestSplitPageBytes } from './input-pages.ts';
import { purposeLinkCharsMax, purposeLinkForm } from './validate-purpose.ts';
import {
  comparatorCharsMax,
  itemMsMax,
  memoryMiBMax,
  jobItemsMax,
  jobManifestBytesMax,
  jobTotalMsMax,
  knownDonorsMax,
  localSettingCharsMax,
  integersVersion,
  manifestVersion,
  objectSegmentsMax,
  priorityMax,
  purposeCharsMax,
  ownMachinesMax,
  redundancyMax,
  seedCharsMax,
  sharedObjectsMax,
  tableColumnCharsMax,
  tableColumnsMax,
  wrongMaxDefault,
  wrongMaxRange,
} from '../limits.ts';
import { closeMax, closeMin } from '../verification/rounded-values.ts';
import { runtimes } from './runtimes.ts';
import { isSharedPath } from './validate-shared-path.ts';
import { layerSchema, layersMax } from './layers.ts';
import {
  amount,
  bytes,
  eventIdSchema,
  groupIdSchema,
  hashSchema,
  identityIdSchema,
  jobIdSchema,
  listOf,
  natural,
  objectIdSchema,
  positive,
  text,
} from '../schemas.ts';

/**
 * Where the items' values come from. `items` and `lines` record how many items begin in each
 * segment of the object, so that a donor running items [a, b) fetches only the segments that hold
 * them.
 */
export const jobInputSchema = v.variant('kind', [
  /** Item i is the number i + offset. */
  v.strictObject({
    kind: v.literal('range'),
    items: natural,
    offset: v.pipe(v.number(), v.safeInteger()),
  }),
  /** The segments are packed pages (lib/bytes/packed-list.ts) of encoded values. */
  v.strictObject({
    kind: v.literal('items'),
    object: objectIdSchema,
    items: natural,
    perSegment: listOf(natural, objectSegmentsMax),
  }),
  /**
   * Item i is line i of a UTF-8 text, without its line end. A line belongs to the segment that it
   * begins in.
   */
  v.strictObject({
    kind: v.literal('lines'),
    object: objectIdSchema,
    items: natural,
    perSegment: listOf(natural, objectSegmentsMax),
  }),
  /** Item i is bytes [i * bytes, (i + 1) * bytes) of the object. */
  v.strictObject({
    kind: v.literal('chunks'),
    object: objectIdSchema,
    items: natural,
    bytes: positive,
  }),
]);
export type JobInput = v.InferOutput<typeof jobInputSchema>;

/** Items [first, first + input.items) of a job. Item `first + i` is item i of `input`. */
export const inputBatchSchema = v.strictObject({
  /** The event that appended it; null for the manifest's own input. */
  batch: v.nullable(eventIdSchema),
  first: natural,
  input: jobInputSchema,
});
export type InputBatch = v.InferOutput<typeof inputBatchSchema>;

/** The submitter's description of what a job is for. It is shown to its donors. */
export const purposeSchema = v.strictObject({
  text: v.pipe(text(purposeCharsMax), v.minLength(1)),
  link: v.optional(v.pipe(text(purposeLinkCharsMax), v.regex(purposeLinkForm))),
});
export type Purpose = v.InferOutput<typeof purposeSchema>;

/** A file that every item of a job may read. */
export const sharedFileSchema = v.strictObject({
  /**
   * 'program': a command of a compiled job; 'stoppable': the same, in stoppable form
   * (lib/wasi/stoppable-format.ts); 'package': a Python wheel; 'data': any file that the
   * submitter's code reads by its path; 'pack': many such files, concatenated; 'listing': the paths
   * and sizes of the files in all packs (values/pack-listing.ts).
   */
  role: v.picklist(['data', 'program', 'stoppable', 'package', 'pack', 'listing']),
  path: v.pipe(v.string(), v.check(isSharedPath, 'no path of a shared file')),
  object: objectIdSchema,
  bytes: natural,
  /** When a data file was last modified, in ms since 1970, if that is known. */
  modified: v.optional(natural),
});
export type SharedFile = v.InferOutput<typeof sharedFileSchema>;

/**
 * How many donors must agree on an item (rule 14). 'adaptive': two, and later one with a good
 * record, with spot checks. 'intervals': two, of whom the second repeats only samples of the first
 * one's work. 'audited': one, and the submitter recomputes a sample (rule 17).
 */
const redundancySchema = v.union([
  v.pipe(positive, v.maxValue(redundancyMax)),
  v.picklist(['adaptive', 'intervals', 'audited']),
]);

/** The defaults of `Date` and `Intl` in a job or an app. Absent: UTC and American English. */
export const localSettingsEntries = {
  timeZone: v.exactOptional(text(localSettingCharsMax)),
  locale: v.exactOptional(text(localSettingCharsMax)),
};

/** Makes a job's items the unsuccessful ones of an earlier job, whose other results still count. */
const rerunSchema = v.strictObject({
  of: jobIdSchema,
  /** How many items the two have together. */
  items: v.pipe(natural, v.maxValue(jobItemsMax)),
  /** The index that the code sees for each item (formats/rerun-indices.ts). */
  indices: objectIdSchema,
  /** The first job of a series of reruns, from which random numbers derive. */
  origin: v.strictObject({ job: jobIdSchema, createdAt: amount }),
});
export type Rerun = v.InferOutput<typeof rerunSchema>;

/**
 * Tabs refuse unknown fields, so a new one needs a new wire version. Anything that changes a donor's
 * result needs a new manifest version, so that stored jobs keep their semantics.
 */
export const jobManifestSchema = v.strictObject({
  /** Only the latest is written. formats/job-rules.ts has the differences of earlier ones. */
  v: v.picklist([1, 2, 3, 4, manifestVersion]),
  network: text(128),
  submitter: identityIdSchema,
  /**
   * The group in which it was submitted. That group is responsible for completing it; others run
   * the shards that it leases to them (rule 13).
   */
  home: groupIdSchema,
  /** 32 random hex digits, so that submitting the same thing twice makes two jobs. */
  nonce: v.pipe(v.string(), v.regex(/^[0-9a-f]{32}$/)),
  name: v.pipe(text(200), v.minLength(1)),
  /** By the submitter's clock, in ms since 1970. */
  createdAt: amount,
  expires: amount,
  softExpiry: softExpirySchema,
  code: objectIdSchema,
  codeHash: hashSchema,
  /** The code of the reduce step, which runs where the results are collected. */
  reduce: v.nullable(objectIdSchema),
  /** An encoded value (lib/encoding/value-codec.ts). */
  args: bytes(64 * 1024),
  input: jobInputSchema,
  rerun: v.optional(rerunSchema),
  /** The submitter may append more input until closing the job. */
  open: v.optional(v.literal(true)),
  /** Its submitter waits for the results, so stores acknowledge its work before it is on disk. */
  transient: v.optional(v.literal(true)),
  /** Its submitter chose no expiry, so what a program has received may be released unasked. */
  autoRelease: v.optional(v.literal(true)),
  runtime: v.picklist(runtimes),
  redundancy: redundancySchema,
  priority: v.pipe(v.number(), v.safeInteger(), v.minValue(-priorityMax), v.maxValue(priorityMax)),
  failuresMax: v.pipe(natural, v.maxValue(jobItemsMax)),
  itemMs: v.pipe(positive, v.maxValue(itemMsMax)),
  /**
   * How much processor time all its parts together may take. A job that has used it up ends as
   * failed. Absent: as much as it needs.
   */
  totalMs: v.optional(v.pipe(positive, v.maxValue(jobTotalMsMax))),
  /**
   * The most that a WebAssembly memory can grow to. Donors who allow less do not run the job.
   * Absent: `wasmMiBDefault`, on every machine.
   */
  memoryMiB: v.optional(v.pipe(positive, v.maxValue(memoryMiBMax))),
  purpose: v.optional(purposeSchema),
  shared: v.optional(listOf(sharedFileSchema, sharedObjectsMax)),
  /** The items are rows of a table that had these columns, in this order. */
  columns: v.optional(listOf(text(tableColumnCharsMax), tableColumnsMax)),
  /** Its items save their state periodically, and can resume from it on another donor. */
  checkpoints: v.optional(v.literal(true)),
  /**
   * The relative tolerance within which numbers count as equal. Absent: results are compared byte
   * by byte.
   */
  close: v.optional(v.pipe(v.number(), v.minValue(closeMin), v.maxValue(closeMax))),
  /** An ES module that says whether two results agree: `export default (a, b, task) => boolean`. */
  comparator: v.optional(text(comparatorCharsMax)),
  /** Only tabs with this `mathFingerprint` compute the job. */
  math: v.optional(natural),
  /**
   * The version of rule 14. Jobs without it have no closing checks, and their seals do not cover
   * `near`. From 3, JavaScript's random numbers and `Math` are the same on all donors, and a job
   * fails after a few nondeterministic items.
   */
  votes: v.optional(v.picklist([2, 3])),
  /** The version of the rules for default integers, in a Python job (formats/job-rules.ts). */
  integers: v.optional(v.picklist([2, integersVersion])),
  /** In a Python job: each result carries the files that its item wrote in the working folder. */
  keepFiles: v.optional(v.literal(true)),
  /**
   * With 'adaptive': donors that the submitter trusts from earlier jobs. Their results need no
   * second vote.
   */
  known: v.optional(listOf(identityIdSchema, knownDonorsMax)),
  /**
   * The submitter's own machines, whose result decides an item whatever others say.
   */
  own: v.optional(listOf(identityIdSchema, ownMachinesMax)),
  /** Absent for a job that cannot have any. */
  layers: v.optional(listOf(layerSchema, layersMax)),
  /** Replaces the job's id as the origin of its random numbers. An integer is stored in decimal. */
  seed: v.optional(v.pipe(text(seedCharsMax), v.minLength(1))),
  /**
   * With 'audited': the share of wrong results that the audit must detect. Absent:
   * `wrongMaxDefault`.
   */
  wrongMax: v.optional(
    v.pipe(v.number(), v.minValue(wrongMaxRange[0]), v.maxValue(wrongMaxRange[1])),
  ),
  ...localSettingsEntries,
});
export type JobManifest = v.InferOutput<typeof jobManifestSchema>;

export const sharedFilesOf = (manifest: JobManifest): readonly SharedFile[] =>
  manifest.shared ?? [];

/** Whether the code reads it, as opposed to a program or a package. */
export const isSharedData = ({ role }: Pick<SharedFile, 'role'>): boolean =>
  role === 'data' || role === 'pack' || role === 'listing';

export const isStoppableWith = (shared: readonly Pick<SharedFile, 'role'>[] = []): boolean =>
  shared.some(({ role }) => role === 'stoppable');

/** Whether results are checked, by votes or by an audit. */
export const isChecked = ({ redundancy }: Pick<JobManifest, 'redundancy'>): boolean =>
  redundancy !== 1;

export const isAudited = ({ redundancy }: Pick<JobManifest, 'redundancy'>): boolean =>
  redundancy === 'audited';

export const wrongMaxOf = (manifest: JobManifest): number => manifest.wrongMax ?? wrongMaxDefault;

export const quorumOf = ({ redundancy }: Pick<JobManifest, 'redundancy'>): number =>
  typeof redundancy === 'number' ? redundancy : redundancy === 'audited' ? 1 : 2;

/** Whether donors' results are checked against each other. */
export const isVoted = (manifest: Pick<JobManifest, 'redundancy'>): boolean =>
  quorumOf(manifest) > 1;

export const isOwnMachine = ({ own }: Pick<JobManifest, 'own'>, identity: IdentityId): boolean =>
  own?.includes(identity) === true;

/** Whether the donor runs on the submitter's behalf, so that it is never checked or accused. */
export const isSubmitters = (manifest: JobManifest, identity: IdentityId): boolean =>
  identity === manifest.submitter || isOwnMachine(manifest, identity);

export type Checking = Pick<
  JobManifest,
  'close' | 'comparator' | 'math' | 'votes' | 'known' | 'own'
>;

/**
 * What a seal commits to. It covers the rounded hash too, which could otherwise be copied from the
 * first revealed result.
 */
export const sealedHashOf = (
  manifest: JobManifest,
  answer: { readonly resultHash: string; readonly near?: string | undefined },
): string =>
  manifest.votes !== undefined ? answer.resultHash + (answer.near ?? '') : answer.resultHash;

/** Whether its items can be checkpointed at any time, without their cooperation. */
export const isStoppable = (manifest: JobManifest): boolean =>
  isStoppableWith(sharedFilesOf(manifest));

/** Whether unfinished items leave checkpoints that other donors can resume from. */
export const hasCheckpoints = (manifest: JobManifest): boolean =>
  isStoppable(manifest) || manifest.checkpoints === true;

/** The signature covers a tag and the job's id. */
export const signedJobSchema = v.strictObject({
  bytes: bytes(jobManifestBytesMax),
  signature: bytes(64),
});
export type SignedJob = v.InferOutput<typeof signedJobSchema>;

/** About the size of the largest item, if that is too large for a segment; otherwise 0. */
export const largeItemBytesOf = (input: JobInput): number =>
  input.kind === 'items' ? largestSplitPageBytes(input.perSegment) : 0;
