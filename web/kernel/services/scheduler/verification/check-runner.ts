// Executes runs that check the work of others. They have no claim, so they are stopped and
// accounted for here.
import { equalBytes, hexOf } from '../../../../lib/bytes/bytes.ts';
import { recordId, type JobId, type RecordId } from '../../../../lib/ids.ts';
import { slicePacked } from '../../../../lib/bytes/packed-list.ts';
import { decodeResultBlob } from '../../../../protocol/formats/result-blob-codec.ts';
import { encodeValue } from '../../../../lib/encoding/value-codec.ts';
import { runTimeoutMs } from '../../../../protocol/limits.ts';
import {
  executorContract,
  type Check,
  type RunOutcome,
} from '../../../../protocol/contracts/executor.ts';
import type { JobSummary } from '../../../../protocol/contracts/ledger.ts';
import type { schedulerContract } from '../../../../protocol/contracts/scheduler.ts';
import type { Range } from '../../../../protocol/schemas.ts';
import type { ServiceContext } from '../../../../platform/service.ts';
import type { FinishedRun } from '../commit/committer.ts';

export interface CheckRunnerHost {
  /** Whether the job is still open and the donor allows it to run here now. */
  mayRun(job: JobId): boolean;
  ran(job: JobSummary, outcome: RunOutcome): void;
}

export interface CheckOutcome extends Pick<RunOutcome, 'ended' | 'message'> {
  readonly runs: readonly FinishedRun[];
}

export class CheckRunner {
  readonly #running = new Map<RecordId, JobId>();

  constructor(
    private readonly context: ServiceContext<typeof schedulerContract>,
    private readonly host: CheckRunnerHost,
  ) {}

  /** Without a `check` the items are simply computed. */
  async run(job: JobSummary, ranges: readonly Range[], check?: Check): Promise<CheckOutcome> {
    if (!this.host.mayRun(job.id)) return { ended: 'stopped', message: '', runs: [] };
    const record = recordId(hexOf(this.context.platform.random.bytes(32)));
    this.#running.set(record, job.id);
    const reply = await this.context.ask(
      executorContract.run,
      {
        job: job.id,
        record,
        ranges: ranges.map(([first, end]): [number, number] => [first, end]),
        ...(check && { check }),
      },
      { timeoutMs: runTimeoutMs },
    );
    this.#running.delete(record);
    if (!reply.ok) return { ended: 'died', message: reply.fault.message, runs: [] };
    const { body, buffers } = reply.value;
    this.host.ran(job, body);
    return {
      ended: body.ended,
      message: body.message,
      runs: body.blobs.map(({ data, ...blob }) => ({ ...blob, bytes: buffers[data]! })),
    };
  }

  stopDisallowed(): void {
    const records = [...this.#running]
      .filter(([, job]) => !this.host.mayRun(job))
      .map(([record]) => record);
    if (records.length > 0) void this.context.ask(executorContract.stopRuns, { records });
  }
}

/** Whether a finished check holds for all its items, and the first error if there was one. */
export function checkVerdictOf({ runs }: CheckOutcome): {
  readonly same: boolean;
  readonly error: string | undefined;
} {
  const blobs = runs.map(({ bytes }) => decodeResultBlob(bytes)!);
  const yes = encodeValue(true);
  const [error] = blobs.flatMap(({ errors }) => errors);
  return {
    same: blobs.every(({ values }) =>
      values.ends.every((_, index) => equalBytes(slicePacked(values, index, index + 1).bytes, yes)),
    ),
    error: error && `${error.name}: ${error.message}`,
  };
}
