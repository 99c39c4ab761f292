// The commands of the scheduler's scenarios. They concern the last named job.
import { jobId, type PeerId } from '../../../lib/ids.ts';
import { itemMsDefault } from '../../../protocol/limits.ts';
import type { JobManifest } from '../../../protocol/jobs/job-manifest.ts';
import type { Range } from '../../../protocol/schemas.ts';
import { hexNumber, manifestOf, someIdentity, summaryOf } from '../fake-jobs.ts';
import { warmUpMs } from '../../services/scheduler/load/load-tracker.ts';
import { planCopies } from '../../services/scheduler/planning/copies.ts';
import type { DonorAction, DonorJob } from '../../services/scheduler/planning/donor-state.ts';
import { planDonor } from '../../services/scheduler/planning/plan-donor.ts';
import {
  planSteward,
  stewardRank,
  type StewardAction,
} from '../../services/scheduler/planning/plan-steward.ts';
import { leastServedFirst } from '../../services/scheduler/selection/least-served.ts';
import { propagationMs } from '../../services/scheduler/timing.ts';
import { msOf, rangeOf, Script, textOf, timeOf, type Options } from './run-scenario.ts';
import { ScenarioWorld, type Job, type Part, type Tab } from './scenario-world.ts';

export class SchedulerScript extends Script {
  readonly #world = new ScenarioWorld();
  #job!: Job;

  override execute(line: string): string[] {
    const output = super.execute(line);
    this.#world.survey();
    return output;
  }

  /** Members that have been there for a while. */
  group(names: string[], options: Options): void {
    for (const name of names) this.member([name], options);
    this.#world.survey();
    this.wait([`${warmUpMs}ms`]);
  }

  /** Adds a member, or changes its offer. */
  member([name]: string[], { workers = '1', occupied = '0' }: Options): void {
    const tab = this.#world.tabs.find((one) => one.name === name) ?? this.#world.addTab(name!);
    Object.assign(tab, { workers: Number(workers), occupied: Number(occupied) });
  }

  leave([name]: string[]): void {
    const tab = this.#tab(name);
    this.#world.tabs = this.#world.tabs.filter((other) => other !== tab);
    for (const part of this.#world.parts) if (part.owner === tab) this.#requeue(part);
  }

  /** Adds a job, or returns to one. Each has its own submitter, unless `by` names a member. */
  job([name, kind]: string[], { items, by }: Options): void {
    const { jobs, now } = this.#world;
    if (items !== undefined) {
      const manifest = manifestOf(Number(items), {
        submitter: by ? this.#tab(by).member.identity : someIdentity(100 + jobs.length),
        itemMs: itemMsDefault,
        ...jobKinds[kind ?? ''],
      });
      const id = jobId(hexNumber(jobs.length + 1));
      const summary = summaryOf(id, manifest, { items: Number(items), open: kind === 'pool' });
      const sets = { allocated: new Set<PeerId>(), declined: new Set<PeerId>() };
      jobs.push({ name: name!, knownAt: now, summary, undecided: [[0, summary.items]], ...sets });
    }
    this.#job = jobs.find((job) => job.name === name)!;
  }

  cancel(): void {
    this.#job.summary = { ...this.#job.summary, state: 'cancelled' };
  }

  /** `speeds ann=20s`: an earlier item took that long there. */
  speeds(_: string[], times: Options): void {
    for (const [name, time] of Object.entries(times)) this.#measure(name, 1, time!);
  }

  queue(ranges: string[]): void {
    for (const items of ranges) this.#world.addPart(this.#job, rangeOf(items));
  }

  /** `for=turn`: the claims continue a turn. */
  claim([name, ...ranges]: string[], options: Options): void {
    for (const items of ranges)
      Object.assign(this.#own(name, items), {
        phase: 'queued',
        continuesTurn: options['for'] === 'turn',
      });
  }

  /** Claims the parts if need be. `record=none`: the run has outlived its record. */
  run([name, ...ranges]: string[], { finished = '0', record, preempted }: Options): void {
    for (const part of ranges.map((items) => this.#own(name, items))) {
      if (part.phase !== 'running') part.startedAt = this.#world.now;
      part.phase = 'running';
      part.finished = Number(finished);
      part.isRecorded = record !== 'none';
      part.wasPreempted = preempted === 'before';
    }
  }

  /** Its run has ended, and its results are not stored yet. */
  commit([name, ...ranges]: string[]): void {
    for (const items of ranges) this.#own(name, items).phase = 'committing';
  }

  /** The owner returns to the machine. */
  pause([name, items]: string[]): void {
    this.#own(name, items).phase = 'paused';
    this.#tab(name).workers = 0;
  }

  done([name, items]: string[], { took }: Options): void {
    const range = rangeOf(items);
    this.#measure(name, range[1] - range[0], took!);
    this.#world.decide(this.#job, range);
  }

  /** The part's holders are gone. */
  lose([items]: string[]): void {
    for (const part of this.#partsOf(items)) part.phase = 'lost';
  }

  /** The part is in nobody's queue any more. */
  drop([items]: string[]): void {
    const dropped = this.#partsOf(items);
    this.#world.parts = this.#world.parts.filter((part) => !dropped.includes(part));
  }

  /** The run is announced under another record. */
  rename([items]: string[]): void {
    const [part] = this.#partsOf(items);
    this.drop([items!]);
    const renamed = this.#world.addPart(this.#job, part!.range);
    Object.assign(renamed, { ...part, record: renamed.record });
  }

  /**
   * How the job stands with a donor: one of `standings`, `fits=N` parts in its memory, or `turns=N`
   * on its cores, which began `ago`.
   */
  on([name, standing]: string[], { fits, turns, ago = '0s' }: Options): void {
    const change = {
      ...standings[standing ?? ''],
      ...(fits !== undefined && { partsMax: Number(fits) }),
      ...(turns !== undefined && {
        turnsMs: Array.from({ length: Number(turns) }, () => msOf(ago)),
      }),
    };
    const tab = this.#tab(name);
    tab.jobs.set(this.#job.summary.id, change);
    if (standing === 'excluded') this.#job.declined = new Set([tab.member.peer]);
  }

  wait([time]: string[]): void {
    for (let left = msOf(time!); left > 0; left -= propagationMs) {
      this.#world.now += Math.min(left, propagationMs);
      this.#world.survey();
    }
  }

  submit([name]: string[]): void {
    this.#planSteward(this.#tab(name), true);
  }

  /** The named members plan as stewards; by default, the one that ranks first. */
  steward(names: string[]): void {
    const tabs = names.length > 0 ? names.map((name) => this.#tab(name)) : [this.#firstSteward()];
    for (const tab of tabs) this.#planSteward(tab, false);
  }

  allocation(): void {
    this.#planSteward(this.#firstSteward(), false);
    this.output = [`allocated: ${this.#namesOf([...this.#job.allocated])}`];
  }

  /** What the group tells the job's coordinator. */
  tail(): void {
    const load = this.#firstSteward().tracker.read();
    const { stragglers, spareMs } = planCopies(load, this.#job.summary).tail;
    const runs = stragglers.map(({ range, itemMs }) => `${textOf(range)} at ${timeOf(itemMs)}`);
    this.output.push(`stragglers: ${runs.join(', ') || 'none'}`);
    this.output.push(`spare workers: ${spareMs.map(timeOf).join(', ') || 'none'}`);
  }

  /** The named members plan as donors. Their claims are shown, but not carried out. */
  donor(names: string[]): void {
    for (const tab of names.map((name) => this.#tab(name))) {
      const actions = planDonor(tab.tracker.read(), this.#world.donorStateOf(tab));
      const isWaiting = actions.some(({ kind }) => kind === 'wait');
      tab.waits.donor.update(isWaiting, this.#world.now);
      this.#print(
        tab,
        actions.map((action) => this.#perform(tab, action)),
      );
    }
  }

  /** The order in which the named members take jobs that fair queueing finds equal. */
  ties(names: string[]): void {
    const { jobs } = this.#world;
    const ids = jobs.map(({ summary }) => summary.id);
    for (const tab of names.map((name) => this.#tab(name))) {
      const order = leastServedFirst(tab.tracker.read(), ids);
      this.#print(tab, [`prefers ${order.map((id) => jobs[ids.indexOf(id)]!.name).join(', ')}`]);
    }
  }

  #planSteward(tab: Tab, isSubmitting: boolean): void {
    const state = this.#world.stewardStateOf(tab, this.#job, isSubmitting);
    const actions = planSteward(tab.tracker.read(), state);
    const isWaiting = actions.some((one) => one.kind === 'wait' && one.reason !== 'submitter');
    tab.waits.steward.update(isWaiting, this.#world.now);
    this.#print(
      tab,
      actions.flatMap((action) => this.#performAsSteward(action)),
    );
    this.#world.survey();
  }

  #performAsSteward(action: StewardAction): string[] {
    if (action.kind === 'wait') return [`waits for ${action.reason}`];
    if (action.kind === 'allocate') {
      this.#job.allocated = action.peers;
      return [];
    }
    this.#world.addPart(this.#job, action.range);
    const owner = action.owner === null ? '' : ` on ${this.#namesOf([action.owner])}`;
    return [`queues ${textOf(action.range)}: ${action.reason}${owner}`];
  }

  #perform(tab: Tab, action: DonorAction): string {
    const { jobs, parts, now } = this.#world;
    const nameOf = (id: string) => jobs.find(({ summary }) => summary.id === id)!.name;
    if (action.kind === 'wait') return 'waits before shedding';
    if (action.kind === 'skip') return `skips ${nameOf(action.job)}: ${action.reason}`;
    if (action.kind === 'claim') {
      const wanted = [...action.delaysMs].map(
        ([id, ms]) => nameOf(id) + (ms > 0 ? ` after ${timeOf(ms)}` : ''),
      );
      const first = action.continues === undefined ? '' : `, ${nameOf(action.continues)} first`;
      return `claims ${wanted.join(' or ')}${first}: ${action.reason}`;
    }
    const part = parts.find(({ record }) => record === action.record)!;
    const items = textOf(part.range);
    if (action.kind === 'move') {
      tab.movedAt = now;
      return `moves ${items} to ${this.#namesOf(action.targets)}`;
    }
    if (action.kind === 'split' || action.reason === 'shed') tab.shedAt = now;
    if (action.kind === 'stop') {
      this.#requeue(part);
      return `stops ${items}: ${action.reason}`;
    }
    const rest: Range = [part.range[0] + action.keep, part.range[1]];
    part.range = [part.range[0], rest[0]];
    this.#world.addPart(part.job, rest);
    return `splits off ${textOf(rest)} in ${action.partCount}`;
  }

  #print({ name }: Tab, lines: readonly string[]): void {
    for (const line of lines.length > 0 ? lines : ['does nothing'])
      this.output.push(`${name} ${line}`);
  }

  #measure(name: string | undefined, items: number, took: string): void {
    const { peer } = this.#tab(name).member;
    for (const { tracker } of this.#world.tabs)
      tracker.onResult(this.#job.summary.id, peer, { items, tookMs: msOf(took) });
  }

  #own(name: string | undefined, items: string | undefined): Part {
    const owner = this.#tab(name);
    const parts = this.#partsOf(items);
    const part =
      parts.find((one) => one.owner === owner) ??
      parts.find(({ phase }) => phase === 'waiting') ??
      this.#world.addPart(this.#job, rangeOf(items));
    return Object.assign(part, { owner });
  }

  #requeue(part: Part): void {
    Object.assign(part, { owner: null, phase: 'waiting' });
  }

  #partsOf(items: string | undefined): Part[] {
    return this.#world.parts.filter(
      ({ job, range }) => job === this.#job && textOf(range) === items,
    );
  }

  #firstSteward(): Tab {
    const { id } = this.#job.summary;
    return this.#world.tabs.find(({ tracker }) => stewardRank(tracker.read(), id) === 0)!;
  }

  #tab(name: string | undefined): Tab {
    const tab = this.#world.tabs.find((one) => one.name === name);
    if (tab === undefined) throw new Error(`There is no member ${name}.`);
    return tab;
  }

  #namesOf(peers: readonly PeerId[]): string {
    const nameOf = (peer: PeerId) =>
      this.#world.tabs.find(({ member }) => member.peer === peer)?.name;
    return peers.map(nameOf).join(', ');
  }
}

const jobKinds: Record<string, Partial<JobManifest>> = {
  checkpoints: { v: 2, checkpoints: true },
  checked: { redundancy: 2 },
  python: { runtime: 'python' },
  pool: { runtime: 'python', open: true },
  'checked-checkpoints': { v: 2, checkpoints: true, redundancy: 2 },
};
const standings: Record<string, Partial<DonorJob>> = {
  excluded: { refusal: { kind: 'excluded', code: 'not-chosen' } },
  unallocated: { isAllocated: false },
  'turn-revoked': { hasRevokedTurn: true },
  'had-long-runs': { hasLongRuns: true },
};
