// Samples every ledger and membership view. Checks S8 (vector clocks only grow, and no tab has an
// event that its author has not written), S10 (an ended job stays ended), and that groups match the
// directory.
import type { JobId, PeerId } from '../../kernel/lib/ids.ts';
import { decodeWire, encodeWire } from '../../kernel/lib/encoding/wire-codec.ts';
import { ledgerContract, type JobSummary } from '../../kernel/protocol/contracts/ledger.ts';
import { membershipContract } from '../../kernel/protocol/contracts/membership.ts';
import type { VectorClock } from '../../kernel/protocol/jobs/ledger-event.ts';
import { networkName, type ScaleProcess, type ScaleWorld } from './world.ts';

export const hasEnded = ({ state }: JobSummary) =>
  state === 'done' || state === 'failed' || state === 'cancelled';

/** One tab's replica of one job. */
export interface JobReplica {
  readonly by: ScaleProcess;
  readonly summary: JobSummary;
  readonly clock: VectorClock;
}

export class ScaleChecker {
  /** By peer and job. */
  readonly #before = new Map<
    string,
    { readonly clock: Uint8Array; readonly ended: string | undefined }
  >();
  /** The largest number of members of other groups that any sample found listed. */
  strangersMax = 0;

  constructor(private readonly world: ScaleWorld) {}

  /** Samples every replica of every job. No virtual time passes. */
  async sample(): Promise<ReadonlyMap<JobId, readonly JobReplica[]>> {
    const replicas = new Map<JobId, JobReplica[]>();
    for (const process of this.world.live) {
      const reply = await process.kernel.bus.ask(ledgerContract, 'jobs', 'query', {});
      for (const summary of reply.ok ? reply.value.body.jobs : []) {
        const detail = await process.kernel.bus.ask(ledgerContract, 'decisions', 'get', {
          job: summary.id,
        });
        if (!detail.ok) continue;
        const replica = { by: process, summary, clock: detail.value.body.clock };
        const list = replicas.get(summary.id);
        if (list === undefined) replicas.set(summary.id, [replica]);
        else list.push(replica);
        this.#compare(replica);
      }
    }
    this.#checkAuthors(replicas);
    return replicas;
  }

  #compare({ by, summary, clock }: JobReplica): void {
    const key = `${by.kernel.self.peer} ${summary.id}`;
    const before = this.#before.get(key);
    const ended = hasEnded(summary) ? summary.state : undefined;
    // Encoded to save memory: there is one for each tab and job.
    this.#before.set(key, { clock: encodeWire(clock), ended });
    if (before === undefined) return;
    const where = `tab ${by.tab.number} and job ${summary.manifest.name}`;
    if (before.ended !== undefined && before.ended !== summary.state)
      this.world.violations.add('S10', `${where}: ${summary.state} after ${before.ended}`);
    for (const [author, intervals] of Object.entries(decodeWire(before.clock) as VectorClock))
      for (const [first, last] of intervals ?? [])
        if (!clock[author as PeerId]?.some(([low, high]) => low <= first && last <= high))
          this.world.violations.add(
            'S8',
            `${where}: events ${first} to ${last} of ${author} are forgotten`,
          );
  }

  /** Authors may be tabs of other shards. */
  #checkAuthors(replicas: ReadonlyMap<JobId, readonly JobReplica[]>): void {
    const own = [...replicas].flatMap(([job, list]) =>
      list.map(({ by, clock }): [string, number] => [
        `${job} ${by.kernel.self.peer}`,
        highest(clock, by.kernel.self.peer),
      ]),
    );
    const authored = new Map(this.world.gather('authors', own).flat());
    for (const [job, list] of replicas)
      for (const { by, clock } of list)
        for (const author of Object.keys(clock) as PeerId[])
          if (highest(clock, author) > (authored.get(`${job} ${author}`) ?? Infinity))
            this.world.violations.add(
              'S8',
              `tab ${by.tab.number} knows an event of job ${job} that ${author} has not made`,
            );
  }

  /**
   * Counts the tabs that miss a member of their group, and the listed members that the directory
   * has in another group.
   */
  async groups(): Promise<{ readonly incomplete: number; readonly strangers: number }> {
    let incomplete = 0;
    let strangers = 0;
    for (const { kernel } of this.world.live) {
      const view = await kernel.bus.ask(membershipContract, 'members', 'query', {});
      const group = this.world.directory.groupOf(kernel.self.peer);
      if (!view.ok || group === undefined) {
        incomplete++;
        continue;
      }
      const listed = new Set(
        view.value.body.members.filter(({ status }) => status === 'alive').map(({ peer }) => peer),
      );
      const placed = this.world.directory.membersOf(networkName, group);
      if (kernel.self.group() !== group || placed.some((peer) => !listed.has(peer))) incomplete++;
      for (const peer of listed) {
        const elsewhere = this.world.directory.groupOf(peer);
        if (elsewhere !== undefined && elsewhere !== group) strangers++;
      }
    }
    this.strangersMax = Math.max(this.strangersMax, strangers);
    return { incomplete, strangers };
  }
}

const highest = (clock: VectorClock, author: PeerId) =>
  Math.max(0, ...(clock[author] ?? []).map(([, last]) => last));
