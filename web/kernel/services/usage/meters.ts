// Reads the measured usage of parts from their result objects.
import type { IdentityId, JobId, ObjectId } from '../../lib/ids.ts';
import { FileUses, type FileUse } from '../../lib/metered.ts';
import { filesInBlob, receiptsInBlob } from '../../lib/result-blob.ts';
import { typeHasReceipts, usedInType } from '../../lib/result-type.ts';
import { addUsed, roundUsed } from '../../lib/used.ts';
import type { Platform } from '../../platform.ts';
import { checkpointStatement } from '../../protocol/checkpoint.ts';
import { blocksContract } from '../../protocol/contracts/blocks.ts';
import { hasCheckpoints, type JobManifest } from '../../protocol/job-manifest.ts';
import { decodeReceipts } from '../../protocol/stretch-receipts.ts';
import type { UsageLine } from '../../protocol/usage.ts';
import type { Bus } from '../../service.ts';
import type { Term } from './delivery-fold.ts';
import { Fetched } from './fetched.ts';
import { linesOf, shareOf, type Credit, type Reading } from './statement.ts';

export interface Lines {
  readonly lines: UsageLine[];
  readonly pending: number;
}
export interface Files {
  readonly files: FileUse[];
  readonly pending: number;
}

export class Meters {
  readonly readings: Fetched<Reading>;
  readonly #files: Fetched<FileUse[]>;

  constructor(bus: Bus, { clock, signer }: Pick<Platform, 'clock' | 'signer'>, job: JobId) {
    const startOf = async (object: ObjectId) => {
      const reply = await bus.ask(blocksContract, 'segments', 'get', { object, segment: 0 });
      return reply.ok ? reply.value.buffers[reply.value.body.data] : undefined;
    };
    this.readings = new Fetched(clock, async (id) => {
      const reply = await bus.ask(blocksContract, 'objects', 'get', { id });
      if (!reply.ok) return undefined;
      const { by, type } = reply.value.body.manifest;
      if (!typeHasReceipts(type)) return { by, used: usedInType(type) };
      const start = await startOf(id);
      if (start === undefined) return undefined;
      const claimed = decodeReceipts(receiptsInBlob(start)).filter((one) => one.job === job);
      const isSigned = await Promise.all(claimed.map((one) => signer.verify(one.by, checkpointStatement(one), one.signature)));
      return { by, used: usedInType(type), receipts: claimed.filter((_, i) => isSigned[i]) };
    });
    this.#files = new Fetched(clock, async (object) => {
      const start = await startOf(object);
      return start && filesInBlob(start);
    });
  }

  /** With `giver`, only that donor's measurements are fetched, unless items can move: then their receipts may be in any result. */
  async lines(manifest: JobManifest, credits: readonly Credit[], giver: IdentityId | undefined, until: number): Promise<Term<Lines>> {
    const wanted = giver === undefined || hasCheckpoints(manifest) ? credits : credits.filter(({ part }) => part.by === giver);
    await this.readings.fetch(resultsOf(wanted), until);
    const { known } = this.readings;
    return {
      value: { lines: linesOf(manifest, credits, known), pending: missing(credits, known) },
      isProvisional: missing(wanted, known) > 0,
    };
  }

  async files(credits: readonly Credit[], until: number): Promise<Term<Files>> {
    await this.readings.fetch(resultsOf(credits), until);
    const readingOf = ({ part }: Credit) => this.readings.known.get(part.result);
    const withFiles = credits.filter((credit) => {
      const { filesOpened = 0, readBytes = 0, writtenBytes = 0 } = readingOf(credit)?.used ?? {};
      return shareOf(credit, readingOf(credit)) > 0 && filesOpened + readBytes + writtenBytes > 0;
    });
    await this.#files.fetch(resultsOf(withFiles), until);
    const uses = new FileUses();
    for (const credit of withFiles) uses.add(this.#files.known.get(credit.part.result) ?? [], shareOf(credit, readingOf(credit)));
    const pending = missing(withFiles, this.#files.known);
    return { value: { files: uses.take(), pending }, isProvisional: pending + missing(credits, this.readings.known) > 0 };
  }
}

/** The lines are rounded already, so every tab gets the same sums in whatever order it reads the bundles. */
export function mergeLines(all: readonly Lines[]): Lines {
  const merged = new Map<string, UsageLine>();
  for (const line of all.flatMap(({ lines }) => lines)) {
    const key = [line.month, line.giver, line.team].join();
    merged.set(key, { ...line, used: roundUsed(addUsed(merged.get(key)?.used ?? {}, line.used)) });
  }
  return { lines: [...merged.keys()].toSorted().map((key) => merged.get(key)!), pending: pendingIn(all) };
}

export function mergeFiles(all: readonly Files[]): Files {
  const uses = new FileUses();
  for (const { files } of all) uses.add(files, 1);
  return { files: uses.take(), pending: pendingIn(all) };
}

const pendingIn = (all: readonly (Lines | Files)[]): number => all.reduce((sum, { pending }) => sum + pending, 0);
const resultsOf = (credits: readonly Credit[]): ObjectId[] => credits.map(({ part }) => part.result);
const missing = (credits: readonly Credit[], known: ReadonlyMap<ObjectId, unknown>): number =>
  resultsOf(credits).filter((result) => !known.has(result)).length;
