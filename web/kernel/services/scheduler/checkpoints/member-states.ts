// Asks the other donors for their local checkpoints of one part, each of them once. A tab that has
// reloaded is a new peer, so a run can learn of the state that it has brought back.
import type { PeerId } from '../../../lib/ids.ts';
import { checkpointStatement, type Checkpoint } from '../../../protocol/checkpoints/checkpoint.ts';
import { storesForOthers, type Member } from '../../../protocol/contracts/membership.ts';
import type { Claim } from '../../../protocol/contracts/queue.ts';
import { schedulerClient } from '../../../clients/scheduler.ts';
import type { schedulerContract } from '../../../protocol/contracts/scheduler.ts';
import type { ServiceContext } from '../../../service.ts';

const timeoutMs = 2_000;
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

  /** The checkpoints of the donors that had not replied before. */
  async fetchNew(): Promise<MemberState[]> {
    const donors = this.members()
      .filter(storesForOthers)
      .filter(({ peer, status }) => peer !== this.context.self.peer && status === 'alive');
    return (await Promise.all(donors.map((donor) => this.#ask(donor)))).flat();
  }

  async #ask({ peer, identity }: Member): Promise<MemberState[]> {
    const { context } = this;
    const { job, range } = this.claim;
    const attemptsLeft = this.#attemptsLeft.get(peer) ?? attemptsMax;
    if (attemptsLeft === 0) return [];
    this.#attemptsLeft.set(peer, 0);
    const options = { peer, timeoutMs };
    const reply = await schedulerClient.listLocalStates(context, { job, range }, options);
    if (!reply.ok) this.#attemptsLeft.set(peer, attemptsLeft - 1);
    const found = [];
    for (const checkpoint of reply.ok ? reply.value.body.checkpoints : []) {
      const { by, signature } = checkpoint;
      if (checkpoint.job !== job || by !== identity) continue;
      if (await context.platform.signer.verify(by, checkpointStatement(checkpoint), signature))
        found.push({ peer, checkpoint });
    }
    return found;
  }
}
