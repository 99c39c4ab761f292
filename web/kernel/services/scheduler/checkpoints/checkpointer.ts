// The checkpoints of this tab's runs (rule 16): finds the states that a run can resume from, and
// shares the budgets for uploads and disk writes among the runs.
import { evictOldest } from '../../../../lib/collections/evict-oldest.ts';
import type { JobId, PeerId, RecordId } from '../../../../lib/ids.ts';
import type { Checkpoint } from '../../../../protocol/checkpoints/checkpoint.ts';
import type { Running } from '../../../../protocol/contracts/executor.ts';
import type { Member } from '../../../../protocol/contracts/membership.ts';
import { queueContract, type Claim } from '../../../../protocol/contracts/queue.ts';
import type { ResourceState } from '../../../../protocol/contracts/resources.ts';
import {
  offeredStatesMax,
  type schedulerContract,
} from '../../../../protocol/contracts/scheduler.ts';
import { hasCheckpoints, type JobManifest } from '../../../../protocol/jobs/job-manifest.ts';
import type { Range } from '../../../../protocol/schemas.ts';
import { AwakeClock } from '../../../../platform/runtime/awake-clock.ts';
import type { ServiceContext } from '../../../../platform/service.ts';
import type { RoundSpan } from '../spans.ts';
import { HandoverReporter } from './handover-reporter.ts';
import { LocalStates } from './local-states.ts';
import { MemberStates } from './member-states.ts';
import { rankCheckpoints, resumePointOf } from './resume-points.ts';
import { RunCheckpointer, type ResumePolicy } from './run-checkpointer.ts';
import { CheckpointUploadBudget } from './upload-budget.ts';

const yieldsRememberedMax = 1_024;

/** A run whose items are being checkpointed. */
type CheckpointedRun = Pick<RunCheckpointer, 'saved' | 'end'>;

const withoutCheckpoints: CheckpointedRun = {
  saved: [],
  end: async () => undefined,
};

export class CheckpointManager {
  readonly #awakeClock: AwakeClock;
  readonly #budget: CheckpointUploadBudget;
  readonly #handovers: HandoverReporter;
  readonly #localStates: LocalStates;
  readonly #byRecord = new Map<RecordId, RunCheckpointer>();
  readonly #yields = new Set<`${RecordId} ${PeerId}`>();
  #isSavingLocally = false;
  #isHandingOver = false;
  #hasMuchUnsent = false;

  constructor(
    private readonly context: ServiceContext<typeof schedulerContract>,
    private readonly view: {
      readonly members: readonly Member[];
      readonly resources: ResourceState | undefined;
    },
    /** Stops a part for `peer`. `isRival`: that donor already runs the item. */
    private readonly yieldTo: (record: RecordId, peer: PeerId, isRival: boolean) => void,
  ) {
    const { clock } = context.platform;
    this.#awakeClock = new AwakeClock(context.scope, () => this.#byRecord.size > 0);
    this.#budget = new CheckpointUploadBudget(
      () => clock.now(),
      () => view.resources?.limits.uploadMiBPerDay ?? 0,
      () => view.resources?.today.uploadMiB ?? 0,
    );
    this.#handovers = new HandoverReporter(clock, (handOver) =>
      context.publish('handOver', handOver),
    );
    this.#localStates = new LocalStates(context, () => view.resources?.limits.storageMiB ?? 0);
  }

  /** Undefined unless the part is claimed here and its job has checkpoints. */
  get(record: RecordId): RunCheckpointer | undefined {
    return this.#byRecord.get(record);
  }

  async attach(
    claim: Claim,
    manifest: JobManifest,
    spans: readonly RoundSpan[],
    policy?: ResumePolicy,
  ): Promise<CheckpointedRun> {
    if (!hasCheckpoints(manifest)) return withoutCheckpoints;
    const { context } = this;
    const { job, range, record } = claim;
    const roundOf = (item: number) =>
      spans.find(({ range: [first, end] }) => first <= item && item < end)?.round;
    const isCurrent = ({ item, round }: Checkpoint) => round === roundOf(item);
    const memberStates = new MemberStates(context, claim, () => this.view.members);
    const [found, own, offered] = await Promise.all([
      context.ask(queueContract.findCheckpoints, { job, range }, { timeoutMs: 60_000 }),
      this.#localStates.find(job, range),
      memberStates.fetchNew(),
    ]);
    const { checkpoints, ends } = found.ok ? found.value.body : { checkpoints: [], ends: [] };
    const local = [...own, ...offered].map(({ checkpoint }) => checkpoint);
    const ranked = rankCheckpoints(checkpoints.filter(isCurrent), local.filter(isCurrent));
    const chosen = (await policy?.choose(ranked)) ?? ranked;
    const checkpointer: RunCheckpointer = new RunCheckpointer(
      context,
      {
        claim,
        manifest,
        policy,
        replicated: chosen.filter((one) => !local.includes(one)),
        awakeClock: this.#awakeClock,
        sandbox: context.platform.sandbox,
        budget: this.#budget,
        handovers: this.#handovers,
        localStates: this.#localStates,
        memberStates,
        roundOf,
        yieldTo: (peer, isRival) => this.#yieldOnce(record, peer, isRival),
        ended: () => this.get(record) === checkpointer && this.#byRecord.delete(record),
      },
      chosen.map((one) => resumePointOf(one, ends, policy !== undefined)),
    );
    this.get(record)?.stop();
    this.#byRecord.set(record, checkpointer);
    return checkpointer;
  }

  setRunning(running: readonly Running[]): void {
    for (const [record, run] of this.#byRecord)
      run.setStatus(running.find((one) => one.record === record));
    this.#publishUnsent();
  }

  /** Called periodically. Saves one run at a time locally, the most overdue first. */
  tick(): void {
    this.#publishUnsent();
    for (const run of this.#runs) void run.yieldIfOvertaken();
    if (this.#isSavingLocally || !this.#localStates.isReady) return;
    const [run] = this.#runs.toSorted((a, b) => b.localSaveOverdueMs - a.localSaveOverdueMs);
    if (run === undefined || run.localSaveOverdueMs < 0) return;
    this.#isSavingLocally = true;
    void run.saveLocally().finally(() => (this.#isSavingLocally = false));
  }

  /** The tab is about to close. Its runs continue, in case it does not. */
  async handOverAll(): Promise<void> {
    if (this.#isHandingOver) return;
    this.#isHandingOver = true;
    await Promise.all(this.#runs.map((run) => run.handOver()));
    this.#isHandingOver = false;
    this.#publishUnsent();
  }

  /** The local checkpoints whose states another donor may fetch. */
  async offer(job: JobId, range: Range): Promise<Checkpoint[]> {
    if (this.view.resources?.donating !== true) return [];
    return (await this.#localStates.find(job, range))
      .flatMap(({ checkpoint, bytes }) => (this.#budget.allows(bytes) ? [checkpoint] : []))
      .slice(0, offeredStatesMax);
  }

  get #runs(): RunCheckpointer[] {
    return [...this.#byRecord.values()];
  }

  /** Only once, because the peer may be lying about its state. */
  #yieldOnce(record: RecordId, peer: PeerId, isRival: boolean): boolean {
    const key = `${record} ${peer}` as const;
    if (this.#yields.has(key)) return false;
    evictOldest(this.#yields.add(key), yieldsRememberedMax);
    this.yieldTo(record, peer, isRival);
    return true;
  }

  #publishUnsent(): void {
    const isMuch = this.#runs.some((run) => run.hasMuchUnsent);
    if (isMuch !== this.#hasMuchUnsent) this.context.publish('unsent', { isMuch });
    this.#hasMuchUnsent = isMuch;
  }
}
