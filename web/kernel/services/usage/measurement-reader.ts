// Reads the measured usage of parts from their result objects.
import type { IdentityId, JobId, ObjectId } from '../../../lib/ids.ts';
import { FileUses, type FileUse } from '../../../protocol/usage/sandbox-metering.ts';
import { filesInBlob, receiptsInBlob } from '../../../protocol/formats/result-blob-codec.ts';
import { addUsed, roundUsed } from '../../../protocol/usage/resource-usage.ts';
import type { Platform } from '../../../platform/ports.ts';
import { checkpointStatement } from '../../../protocol/checkpoints/checkpoint.ts';
import { blocksContract } from '../../../protocol/contracts/blocks.ts';
import type { ComputedPart } from '../../../protocol/contracts/ledger.ts';
import { hasCheckpoints, type JobManifest } from '../../../protocol/jobs/job-manifest.ts';
import type { UsageLine } from '../../../protocol/usage-schemas.ts';
import type { Bus } from '../../../platform/service.ts';
import type { DeliveryTerm } from './delivery-fold.ts';
import { ResultObjectCache } from './result-object-cache.ts';
import {
  usageLinesOf,
  creditedShareOf,
  type Credit,
  type PartMeasurement,
} from './compute-statement.ts';
import { resultMetadataOf } from '../../../protocol/formats/result-metadata.ts';

export interface UsageLinesResult {
  readonly lines: UsageLine[];
  readonly pending: number;
}
export interface FileUsageResult {
  readonly files: FileUse[];
  readonly pending: number;
}

export class MeasurementReader {
  readonly measurements: ResultObjectCache<PartMeasurement>;
  readonly #files: ResultObjectCache<FileUse[]>;

  /** `unmetered` are not read even if this tab can, since other parties to the job cannot. */
  constructor(
    bus: Bus,
    { clock, signer }: Pick<Platform, 'clock' | 'signer'>,
    job: JobId,
    unmetered: readonly ComputedPart[] = [],
  ) {
    const firstSegmentOf = async (object: ObjectId) => {
      const reply = await bus.ask(blocksContract.readSegment, { object, segment: 0 });
      return reply.ok ? reply.value.buffers[reply.value.body.data] : undefined;
    };
    this.measurements = new ResultObjectCache(clock, async (id) => {
      const reply = await bus.ask(blocksContract.getManifest, { id });
      if (!reply.ok) return undefined;
      const { manifest } = reply.value.body;
      const { by } = manifest;
      const { used, hasReceipts } = resultMetadataOf(manifest);
      if (!hasReceipts) return { by, used };
      const start = await firstSegmentOf(id);
      if (start === undefined) return undefined;
      const claimed = receiptsInBlob(start).filter((one) => one.job === job);
      const isSigned = await Promise.all(
        claimed.map((one) => signer.verify(one.by, checkpointStatement(one), one.signature)),
      );
      return { by, used, receipts: claimed.filter((_, i) => isSigned[i]) };
    });
    for (const { result, by } of unmetered)
      this.measurements.values.set(result, { by, used: undefined });
    this.#files = new ResultObjectCache(clock, async (object) => {
      const start = await firstSegmentOf(object);
      return start && filesInBlob(start);
    });
  }

  /**
   * With `donor`, only that donor's measurements are fetched, unless items can move: then their
   * receipts may be in any result.
   */
  async lines(
    manifest: JobManifest,
    credits: readonly Credit[],
    donor: IdentityId | undefined,
    until: number,
  ): Promise<DeliveryTerm<UsageLinesResult>> {
    const needed =
      donor === undefined || hasCheckpoints(manifest)
        ? credits
        : credits.filter(({ part }) => part.by === donor);
    await this.measurements.fetch(resultsOf(needed), until);
    const { values: known } = this.measurements;
    return {
      value: { lines: usageLinesOf(manifest, credits, known), pending: missing(credits, known) },
      isProvisional: missing(needed, known) > 0,
    };
  }

  async files(credits: readonly Credit[], until: number): Promise<DeliveryTerm<FileUsageResult>> {
    await this.measurements.fetch(resultsOf(credits), until);
    const measurementOf = ({ part }: Credit) => this.measurements.values.get(part.result);
    const withFiles = credits.filter((credit) => {
      const {
        filesOpened = 0,
        readBytes = 0,
        writtenBytes = 0,
      } = measurementOf(credit)?.used ?? {};
      return (
        creditedShareOf(credit, measurementOf(credit)) > 0 &&
        filesOpened + readBytes + writtenBytes > 0
      );
    });
    await this.#files.fetch(resultsOf(withFiles), until);
    const uses = new FileUses();
    for (const credit of withFiles)
      uses.add(
        this.#files.values.get(credit.part.result) ?? [],
        creditedShareOf(credit, measurementOf(credit)),
      );
    const pending = missing(withFiles, this.#files.values);
    return {
      value: { files: uses.take(), pending },
      isProvisional: pending + missing(credits, this.measurements.values) > 0,
    };
  }
}

/**
 * The lines are rounded already, so every tab gets the same sums in whatever order it reads the
 * bundles.
 */
export function mergeLines(all: readonly UsageLinesResult[]): UsageLinesResult {
  const merged = new Map<string, UsageLine>();
  for (const line of all.flatMap(({ lines }) => lines)) {
    const key = [line.month, line.giver, line.team].join();
    merged.set(key, { ...line, used: roundUsed(addUsed(merged.get(key)?.used ?? {}, line.used)) });
  }
  return {
    lines: [...merged.keys()].toSorted().map((key) => merged.get(key)!),
    pending: pendingIn(all),
  };
}

export function mergeFiles(all: readonly FileUsageResult[]): FileUsageResult {
  const uses = new FileUses();
  for (const { files } of all) uses.add(files, 1);
  return { files: uses.take(), pending: pendingIn(all) };
}

const pendingIn = (all: readonly (UsageLinesResult | FileUsageResult)[]): number =>
  all.reduce((sum, { pending }) => sum + pending, 0);
const resultsOf = (credits: readonly Credit[]): ObjectId[] =>
  credits.map(({ part }) => part.result);
const missing = (credits: readonly Credit[], known: ReadonlyMap<ObjectId, unknown>): number =>
  resultsOf(credits).filter((result) => !known.has(result)).length;
