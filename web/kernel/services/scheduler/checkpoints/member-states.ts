// Asks the other donors for their checkpoints of one part: each of them once, and a rival, who runs
// the same item, every time. A tab that has reloaded is a new peer, so a run can learn of the state
// that it has brought back.
import type { PeerId } from '../../../../lib/ids.ts';
import {
  checkpointStatement,
  type Checkpoint,
} from '../../../../protocol/checkpoints/checkpoint.ts';
import { storesForOthers, type Member } from '../../../../protocol/contracts/membership.ts';
import { queueContract, type Claim } from '../../../../protocol/contracts/queue.ts';
import { blocksContract } from '../../../../protocol/contracts/blocks.ts';
import { schedulerContract } from '../../../../protocol/contracts/scheduler.ts';
import type { ServiceContext } from '../../../../platform/service.ts';
import { pollTimeoutMs } from '../timing.ts';

/** A tab that is still loading its store may be slow to reply. */
const attemptsMax = 5;

interface MemberState {
  readonly peer: PeerId;
  readonly checkpoint: Checkpoint;
}

export class MemberStates {
  /** 0 for a member that has replied, or is being asked. */
  readonly #attemptsLeft = new Map<PeerId, number>();

  constructor(
    private readonly context: ServiceContext<typeof schedulerContract>,
    private readonly claim: Claim,
    private readonly members: () => readonly Member[],
  ) {}

  /** The other members that announce a run of the item, and have not paused it. */
  async rivals(item: number): Promise<Member[]> {
    const { job, round } = this.claim;
    const reply = await this.context.ask(queueContract.listRunners, { job, item, round });
    const peers = reply.ok ? reply.value.body.peers : [];
    return this.#others().filter(({ peer }) => peers.includes(peer));
  }

  /** Their checkpoints, local or uploaded. */
  async fetchOf(rivals: readonly Member[]): Promise<MemberState[]> {
    const requests = rivals.flatMap((rival) => [
      this.#ask(rival, schedulerContract.listLocalStates),
      this.#ask(rival, queueContract.listCheckpoints),
    ]);
    return (await Promise.all(requests)).flatMap((found) => found ?? []);
  }

  /** The local checkpoints of the donors that had not replied before. */
  async fetchNew(): Promise<MemberState[]> {
    const requests = this.#others()
      .filter(storesForOthers)
      .map(async (donor) => {
        const attemptsLeft = this.#attemptsLeft.get(donor.peer) ?? attemptsMax;
        if (attemptsLeft === 0) return [];
        this.#attemptsLeft.set(donor.peer, 0);
        const found = await this.#ask(donor, schedulerContract.listLocalStates);
        if (found === undefined) this.#attemptsLeft.set(donor.peer, attemptsLeft - 1);
        return found ?? [];
      });
    return (await Promise.all(requests)).flat();
  }

  /** Anyone can sign a checkpoint, so this reads the beginning of its state. */
  async isReadable({ object }: Checkpoint): Promise<boolean> {
    return (await this.context.ask(blocksContract.readSegment, { object, segment: 0 })).ok;
  }

  #others(): Member[] {
    const { self } = this.context;
    return this.members().filter(({ peer, status }) => peer !== self.peer && status === 'alive');
  }

  /** The checkpoints that the member has signed itself; undefined if it does not reply. */
  async #ask(
    { peer, identity }: Member,
    list: typeof queueContract.listCheckpoints,
  ): Promise<MemberState[] | undefined> {
    const { context } = this;
    const { job, range } = this.claim;
    const reply = await context.ask(list, { job, range }, { peer, timeoutMs: pollTimeoutMs });
    if (!reply.ok) return undefined;
    const found = [];
    for (const checkpoint of reply.value.body.checkpoints) {
      const { by, signature } = checkpoint;
      if (checkpoint.job !== job || by !== identity) continue;
      if (await context.platform.signer.verify(by, checkpointStatement(checkpoint), signature))
        found.push({ peer, checkpoint });
    }
    return found;
  }
}
