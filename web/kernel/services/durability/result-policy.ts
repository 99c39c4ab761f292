// The copies that results get before they are announced. Every peer relies on an announced result,
// and a single store or group may leave for good.
import { assert } from '../../../lib/assert.ts';
import { rankByRendezvous } from '../../../lib/distributed/rendezvous-hashing.ts';
import { unwrap } from '../../../lib/outcome.ts';
import { goneAfterMs } from '../../../protocol/limits.ts';
import { blocksContract } from '../../../protocol/contracts/blocks.ts';
import type { DurabilityStatus, Subject } from '../../../protocol/contracts/durability.ts';
import { storesForOthers, type Member } from '../../../protocol/contracts/membership.ts';
import { isStoreNode } from '../../../protocol/donors/offer.ts';
import type { ScopedBus } from '../../../platform/service.ts';
import type { Targets } from './targets.ts';

const pollMs = 500;
/** A member that has not responded for this long is gone, and is no longer waited for. */
const repairWaitMsMax = goneAfterMs + 5_000;
const skipWaitMs = 60_000;
const groupsTriedMax = 3;

export class ResultPolicy {
  /** After a wait in vain, results do not wait for the same targets again until then. */
  readonly #skippedUntil = { members: -Infinity, storeNodes: -Infinity };

  constructor(
    private readonly bus: ScopedBus,
    private readonly targets: Targets,
  ) {}

  /**
   * Waits for repair to copy the result to a second store, and settles for one if it does not. The
   * result is pending if others store data, but no store has it.
   */
  async ensureResult(result: Subject<'result'>): Promise<DurabilityStatus> {
    const { scope, self } = this.bus;
    const deadline = scope.now() + repairWaitMsMax;
    const isOtherDonor = (member: Member) =>
      member.identity !== self.identity && storesForOthers(member) && !isStoreNode(member.offer);
    // A submitter who does not donate is sent its results, but only caches those that it computes.
    const isSubmitter = (member: Member) =>
      member.store !== null && member.identity === result.submitter && member.peer !== self.peer;
    const accepts = (member: Member) => storesForOthers(member) || isSubmitter(member);
    for (;;) {
      const found = await this.bus.ask(blocksContract.getHealth, { id: result.id });
      const { copies, held, k, heldHereBytes } = found.ok
        ? found.value.body
        : { copies: 0, held: 0, k: 1, heldHereBytes: 0 };
      const level = copies > 0 ? 'replicated' : 'local';
      if (held > k || (held === k && scope.now() < this.#skippedUntil.members)) return { level };
      const members = await this.targets.members();
      if (!members.some(isOtherDonor))
        return (
          (await this.#archive(result, members)) ?? {
            level,
            isPending: held < k && heldHereBytes === 0,
          }
        );
      const acceptors = new Set(members.filter(accepts).map(({ identity }) => identity));
      if (held >= k && held >= acceptors.size) return { level };
      if (scope.now() < deadline && (await scope.sleep(pollMs))) continue;
      this.#skippedUntil.members = scope.now() + skipWaitMs;
      return { level, isPending: held < k };
    }
  }

  /** Has a second group copy the bundle. @throws FaultError if it is damaged or missing */
  async ensureBundle({ id, source, linked }: Subject<'bundle'>): Promise<DurabilityStatus> {
    const { targets } = this;
    const own = this.bus.self.group();
    for (const { group, peer } of linked) targets.groups.suggest(group, peer);
    const reachable = [...linked, ...(await targets.neighbours()).filter(({ up }) => up)];
    const candidates = new Set([...reachable.map(({ group }) => group), own]);
    candidates.delete(source);
    const tried = rankByRendezvous(id, [...candidates]).slice(0, groupsTriedMax);
    for (const group of new Set(own === source ? tried : [...tried, own])) {
      assert(group !== source, "a bundle's second copy is in another group");
      const stored = await targets.groups.call(group, (peer) =>
        targets.copyToPeer(peer, [id], [source]),
      );
      if (stored.ok) return { level: 'remote', group };
      // Only this group is trusted when it reports results as damaged or missing.
      if (group === own && ['malformed', 'not-found'].includes(stored.fault.code)) unwrap(stored);
    }
    return { level: 'local' };
  }

  /** A lone donor's second store is a store node. Undefined if there is none to wait for. */
  async #archive(
    { id, size, submitter, isSharded }: Subject<'result'>,
    members: readonly Member[],
  ): Promise<DurabilityStatus | undefined> {
    const { scope } = this.bus;
    if (scope.now() < this.#skippedUntil.storeNodes) return undefined;
    const outcome = await this.targets.copyToStoreNodes(id, size);
    if (outcome === 'copied') return { level: 'backed-up' };
    if (outcome === 'none') this.#skippedUntil.storeNodes = scope.now() + skipWaitMs;
    // A submitter who is online reads the result, and a shard's results are copied on delivery.
    const isUnattended = !isSharded && !members.some(({ identity }) => identity === submitter);
    return outcome === 'full' && isUnattended ? { level: 'local', isPending: true } : undefined;
  }
}
