// The operator's deny list, and donors' abuse reports. A list is signed with the operator's key, so
// any tab may forward it. A report is signed by its reporter.
import * as v from 'valibot';
import { bytesOfHex, hexOf } from '../../lib/bytes/bytes.ts';
import { decodeWire, encodeWire } from '../../lib/encoding/wire-codec.ts';
import { denyEntriesMax, denyListBytesMax, reportBytesMax } from '../limits.ts';
import {
  amount,
  bytes,
  hashSchema,
  identityIdSchema,
  jobIdSchema,
  listOf,
  positive,
  text,
} from '../schemas.ts';

/** The ways to deny a job or an app. */
export const deniedWorkKinds = ['job', 'code', 'identity'] as const;
export type DeniedWorkKind = (typeof deniedWorkKinds)[number];
export const deniedKinds = [...deniedWorkKinds, 'content'] as const;
export type DeniedKind = (typeof deniedKinds)[number];

export const denyEntrySchema = v.strictObject({
  what: v.picklist(deniedKinds),
  /**
   * The id of a job, the hash of its code as in the receipts, or an identity. For 'content': an
   * object, or an identity that is shut out with all that it has stored, also for others.
   */
  id: hashSchema,
  /** Written by the operator, and shown to those affected. */
  reason: v.pipe(text(200), v.minLength(1)),
});
export type DenyEntry = v.InferOutput<typeof denyEntrySchema>;

/**
 * What an operator has pasted. A link decides its own kind, because an entry of another kind would
 * deny nothing. Undefined for a text that is no link.
 * @throws Error for a link to anything else, whose digits may be the key of a private network
 */
export function deniedByLink(text: string): Pick<DenyEntry, 'what' | 'id'> | undefined {
  if (!/[/#]/.test(text)) return undefined;
  const [, page, id] =
    /(?:^|\/)(jobs|apps|data)\/([0-9a-f]{64})(?![0-9a-f])/.exec(
      text.toLowerCase().replaceAll(/\s/g, ''),
    ) ?? [];
  if (id === undefined) throw new Error('This link leads to no job, app or file.');
  return { what: page === 'data' ? 'content' : 'job', id };
}

export const denyListSchema = v.strictObject({
  v: v.literal(1),
  /** Of two lists, the one with the higher version counts. */
  version: positive,
  /** By the operator's clock, in ms since 1970. It is only shown; nothing depends on it. */
  signedAt: amount,
  entries: listOf(denyEntrySchema, denyEntriesMax),
});
export type DenyList = v.InferOutput<typeof denyListSchema>;

export const signedDenyListSchema = v.strictObject({
  bytes: bytes(denyListBytesMax),
  signature: bytes(64),
});
export type SignedDenyList = v.InferOutput<typeof signedDenyListSchema>;

/** What the operator's key signs. */
export const denyListStatement = (list: Uint8Array) => encodeWire(['lull deny list v1', list]);

/** Undefined if the bytes are not a valid deny list. */
export function readDenyList(list: Uint8Array): DenyList | undefined {
  const parsed = v.safeParse(denyListSchema, decodeWire(list));
  return parsed.success ? parsed.output : undefined;
}

/** The labels of the report form. */
export const reportReasons = {
  attacks: 'It attacks other machines, or cracks passwords',
  mines: 'It makes money with my machine',
  unlawful: 'It does something unlawful',
  harms: 'It harms this machine or this browser',
  other: 'Something else',
} as const;
export type ReportReason = keyof typeof reportReasons;
export const reportCharsMax = 1_000;

export const reportReasonSchema = v.picklist(Object.keys(reportReasons) as ReportReason[]);

export const reportSchema = v.strictObject({
  v: v.literal(1),
  reporter: identityIdSchema,
  network: text(128),
  job: jobIdSchema,
  name: text(200),
  submitter: identityIdSchema,
  codeHash: hashSchema,
  reason: reportReasonSchema,
  words: text(reportCharsMax),
  /** By the reporter's clock, in ms since 1970. */
  at: amount,
});
export type Report = v.InferOutput<typeof reportSchema>;

/** Signed by `reporter`. */
export const signedReportSchema = v.strictObject({
  bytes: bytes(reportBytesMax),
  signature: bytes(64),
});
export type SignedReport = v.InferOutput<typeof signedReportSchema>;

/** What the reporter's key signs. */
export const reportStatement = (report: Uint8Array) => encodeWire(['lull report v1', report]);

/** Undefined if the bytes are not a valid report. */
export function readReport(report: Uint8Array): Report | undefined {
  const parsed = v.safeParse(reportSchema, decodeWire(report));
  return parsed.success ? parsed.output : undefined;
}

/** The reports of each job; the most reported job first. */
export function reportsByJob(reports: readonly Report[]): Report[][] {
  const byJob = new Map<string, Report[]>(reports.map(({ job }) => [job, []]));
  for (const report of reports) byJob.get(report.job)!.push(report);
  return [...byJob.values()].toSorted((a, b) => b.length - a.length);
}

const hexText = (bytesMax: number) =>
  v.pipe(v.string(), v.maxLength(2 * bytesMax), v.regex(/^(?:[0-9a-f]{2})*$/));
const signedTextSchema = v.strictObject({
  bytes: hexText(Math.max(denyListBytesMax, reportBytesMax)),
  signature: v.pipe(hexText(64), v.length(128)),
});

/**
 * Signed bytes as they are written to files and sent over HTTP: one line of JSON, with the bytes in
 * hex.
 */
export const signedText = (signed: {
  readonly bytes: Uint8Array;
  readonly signature: Uint8Array;
}): string => JSON.stringify({ bytes: hexOf(signed.bytes), signature: hexOf(signed.signature) });

/** Undefined if the text does not have this form. What the bytes mean is not checked. */
export function parseSignedText(
  line: string,
): { readonly bytes: Uint8Array; readonly signature: Uint8Array } | undefined {
  let value: unknown;
  try {
    value = JSON.parse(line);
  } catch {
    return undefined;
  }
  const parsed = v.safeParse(signedTextSchema, value);
  return parsed.success
    ? { bytes: bytesOfHex(parsed.output.bytes), signature: bytesOfHex(parsed.output.signature) }
    : undefined;
}

interface Work {
  readonly id: string;
  readonly codeHash: string;
  readonly submitter: string;
}

/** Looks up jobs, apps and identities in the deny list. */
export class Denied {
  readonly #reasons: ReadonlyMap<string, string>;

  constructor(entries: readonly DenyEntry[]) {
    this.#reasons = new Map(entries.map(({ what, id, reason }) => [`${what} ${id}`, reason]));
  }

  /** The message for a denied job; undefined if it is not denied. */
  jobDenial(job: Work): string | undefined {
    return this.#listed(job, 'job');
  }

  /** An app is denied by an entry of the kind 'job' with its id. */
  appDenial(app: Work): string | undefined {
    return this.#listed(app, 'app');
  }

  identityDenial(identity: string): string | undefined {
    const subject = 'all work from this submitter';
    return (
      this.#message('identity', identity, subject) ?? this.#message('content', identity, subject)
    );
  }

  /** `id` is an object or its author. */
  contentDenial(id: string): string | undefined {
    return this.#message('content', id, 'this content');
  }

  #listed({ id, codeHash, submitter }: Work, noun: string): string | undefined {
    return (
      this.#message('job', id, `this ${noun}`) ??
      this.#message('code', codeHash, `the code of this ${noun}`) ??
      this.identityDenial(submitter)
    );
  }

  #message(what: DeniedKind, id: string, subject: string): string | undefined {
    const reason = this.#reasons.get(`${what} ${id}`);
    return reason === undefined
      ? undefined
      : `The operator of this site has denied ${subject}: ${reason}`;
  }
}

export const nothingDenied = new Denied([]);
