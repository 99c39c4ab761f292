// Adds up what one identity's jobs and files occupy: in this store, its group, and other groups.
import { findStoreNodes } from '../../../../platform/requests/find-store-nodes.ts';
import { GroupCaller } from '../../../../platform/requests/group-caller.ts';
import type { GroupId, IdentityId, ObjectId } from '../../../../lib/ids.ts';
import type { Outcome } from '../../../../lib/outcome.ts';
import { manifestsMax } from '../../../../protocol/limits.ts';
import {
  inventoryFilesMax,
  type Inventory,
} from '../../../../protocol/contracts/blocks-retention.ts';
import { blocksContract } from '../../../../protocol/contracts/blocks.ts';
import { isFile } from '../../../../protocol/objects/object-manifest.ts';
import type { Bus } from '../../../../platform/service.ts';
import type { MemberView } from '../member-view.ts';
import type { SliceStore } from '../store/slice-store.ts';
import { hasStore } from '../placement-order.ts';
import { untaggedJobExpiry } from './reclaimer.ts';

const memberTimeoutMs = 3_000;
const groupTimeoutMs = 10_000;
const groupsAskedMax = 32;

function sum(inventories: readonly Inventory[]): Inventory {
  const jobs = new Map<string, number>();
  const files = new Map<ObjectId, Inventory['files'][number]>();
  for (const inventory of inventories) {
    for (const { key, bytes } of inventory.jobs) jobs.set(key, (jobs.get(key) ?? 0) + bytes);
    for (const file of inventory.files) {
      const known = files.get(file.id);
      files.set(
        file.id,
        known === undefined ? file : { ...known, bytes: known.bytes + file.bytes },
      );
    }
  }
  return {
    jobs: Array.from(jobs, ([key, bytes]) => ({ key, bytes })).slice(0, manifestsMax),
    files: [...files.values()].slice(0, inventoryFilesMax),
  };
}

const bodiesOf = async (requests: Promise<Outcome<{ body: Inventory }>>[]): Promise<Inventory[]> =>
  (await Promise.all(requests)).flatMap((reply) => (reply.ok ? [reply.value.body] : []));

export class InventoryTaker {
  readonly #groups: GroupCaller;

  constructor(
    private readonly bus: Bus,
    private readonly store: SliceStore,
    private readonly members: MemberView,
  ) {
    this.#groups = new GroupCaller(bus);
  }

  /** Jobs and files that share a slice have equal parts of it. Cached copies do not count. */
  ofStore(owner: IdentityId): Inventory {
    const { store } = this;
    const bytesOf = new Map<string, number>();
    const keyOf = (id: ObjectId): string | undefined => {
      const facts = store.facts(id)!;
      if (facts.job !== undefined) return facts.job.owner === owner ? facts.job.nonce : undefined;
      if (isFile(facts)) return facts.by === owner ? id : undefined;
      return untaggedJobExpiry(facts, owner)?.toString();
    };
    for (const { size, referrers } of store.retainedSlices()) {
      const keys = [...new Set(Array.from(referrers, keyOf))].filter((key) => key !== undefined);
      // These whole numbers add up to `size`.
      for (const [at, key] of keys.entries())
        bytesOf.set(key, (bytesOf.get(key) ?? 0) + Math.floor((size + at) / keys.length));
    }
    const files = [...store.objects()]
      .filter((id) => keyOf(id) === id)
      .map((id) => {
        const { name, type, size, expires } = store.facts(id)!;
        return { id, name, type, size, expires, bytes: bytesOf.get(id) ?? 0 };
      });
    for (const { id } of files) bytesOf.delete(id);
    return sum([{ jobs: Array.from(bytesOf, ([key, bytes]) => ({ key, bytes })), files }]);
  }

  async ofGroup(owner: IdentityId): Promise<Inventory> {
    const requests = this.members
      .alive()
      .filter(hasStore)
      .map(({ peer }) =>
        this.bus.ask(
          blocksContract.getInventory,
          { owner, of: 'store' },
          { peer, timeoutMs: memberTimeoutMs },
        ),
      );
    const own = this.ofStore(owner);
    // Input that waits in a script's temporary store takes nobody's room.
    if (this.members.own()?.store === null) own.jobs = [];
    return sum([own, ...(await bodiesOf(requests))]);
  }

  /** For this identity, in this group, `groups`, and those of the store nodes. */
  async ofNetwork(groups: readonly GroupId[]): Promise<Inventory> {
    const { bus } = this;
    const request = { owner: bus.self.identity, of: 'group' } as const;
    const all = new Set([
      bus.self.group(),
      ...(await findStoreNodes(bus)).map(({ group }) => group),
      ...groups,
    ]);
    const requests = [...all]
      .slice(0, groupsAskedMax)
      .map((group) =>
        this.#groups.call(group, (peer) =>
          bus.ask(blocksContract.getInventory, request, { peer, timeoutMs: groupTimeoutMs }),
        ),
      );
    // A group that has been merged into another is answered for by that one.
    const replies = await Promise.all(requests);
    return sum([
      ...new Map(
        replies.flatMap((reply) =>
          reply.ok ? [[reply.value.body.group, reply.value.body] as const] : [],
        ),
      ).values(),
    ]);
  }
}
