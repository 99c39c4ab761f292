// Copies objects from anywhere into this tab's store, including everything that a bundle
// references. Repair then spreads them in the group.
import type { GroupId, IdentityId, ObjectId } from '../../../../lib/ids.ts';
import { FaultError } from '../../../../lib/outcome.ts';
import { Semaphore } from '../../../../platform/runtime/semaphore.ts';
import { forEachConcurrently } from '../../../../lib/async/for-each-concurrently.ts';
import { slowTransferMsMax } from '../../../../protocol/limits.ts';
import type { Platform } from '../../../../platform/ports.ts';
import { shardBundleType } from '../../../../protocol/objects/shard-bundle.ts';
import { blocksContract } from '../../../../protocol/contracts/blocks.ts';
import type { Bus, Call } from '../../../../platform/service.ts';
import type { Admission, LocalStore } from '../store/admission.ts';
import { ShardBundleReader } from '../read/bundle-reader.ts';
import type { ObjectReader } from '../read/object-reader.ts';
import { objectHealthOf } from '../holdings/object-health.ts';
import type { ObjectLocator } from '../tracker/object-locator.ts';
import type { MemberView } from '../member-view.ts';
import { placementOrder } from '../placement-order.ts';
import type { HoldingsView } from '../holdings/slot-types.ts';

const objectsAtOnce = 8;
const referencesAtOnce = 2;
const backupsAtOnce = 8;
const backupsQueuedMax = 64;
const delegatesMax = 3;

export class ObjectCopier {
  readonly #backups = new Semaphore(backupsAtOnce, backupsQueuedMax);

  constructor(
    private readonly platform: Platform,
    private readonly bus: Bus,
    private readonly objectReader: ObjectReader,
    private readonly admission: Admission,
    private readonly locations: ObjectLocator,
    private readonly memberView: MemberView,
    private readonly holdings: HoldingsView,
    private readonly own: LocalStore,
  ) {}

  /** Each object counts against its author's share. */
  copy(id: ObjectId): Promise<void> {
    return this.#withReferences(id, (each) => this.#store(each));
  }

  /** The objects count against the caller's share, because a manifest can claim any author. */
  async backUp(request: { ids: ObjectId[]; groups: GroupId[] }, call: Call): Promise<void> {
    this.admission.checkSender(call.identity);
    const storeUnlessHeld = async (id: ObjectId) => {
      const others = this.holdings.of(id).filter(({ peer }) => peer !== call.from);
      const { online, k } = objectHealthOf(others, 1);
      if (online <= k || this.platform.profileRole === 'store')
        await this.#store(id, call.identity);
    };
    await this.#backups.run(() => {
      if (!this.own.storesData()) return this.#delegate(request, call);
      this.locations.hint(request.ids, request.groups);
      return forEachConcurrently(request.ids, objectsAtOnce, (id) =>
        this.#withReferences(id, storeUnlessHeld),
      );
    });
  }

  async #delegate(request: { ids: ObjectId[]; groups: GroupId[] }, { from }: Call): Promise<void> {
    const members = this.memberView.members();
    // A member's request is not delegated again, which prevents loops.
    const candidates = members.some(({ peer }) => peer === from)
      ? []
      : placementOrder(request.ids[0] ?? '', members, new Set());
    for (const { peer } of candidates.slice(0, delegatesMax)) {
      const reply = await this.memberView.whileAlive(peer, () =>
        this.bus.ask(blocksContract.backUpObjects, request, {
          peer,
          timeoutMs: slowTransferMsMax,
        }),
      );
      if (reply.ok) return;
      const { code, message } = reply.fault;
      if (code === 'malformed' || code === 'not-found') throw new FaultError(code, message);
    }
    throw new FaultError(
      'refused',
      'This tab stores no data for others, and found no member of its group to take the backup.',
    );
  }

  async #withReferences(id: ObjectId, store: (id: ObjectId) => Promise<void>): Promise<void> {
    if ((await this.objectReader.manifest(id)).type !== shardBundleType) return store(id);
    const bundle = await ShardBundleReader.open(this.platform.digest, this.objectReader, id);
    await store(id);
    // The copy will be relied on, so a forged member must be detected now and not on first read.
    await forEachConcurrently([...bundle.inlined.keys()], objectsAtOnce, (member) =>
      bundle.data(member, false),
    );
    this.locations.referencedBy(id, bundle.referenced);
    await forEachConcurrently(bundle.referenced, referencesAtOnce, store);
  }

  async #store(id: ObjectId, payer?: IdentityId): Promise<void> {
    const encoded = await this.objectReader.encodedManifest(id);
    await this.admission.admitCopy(id, encoded, payer ?? encoded.manifest.by, (index) =>
      this.objectReader.segment(id, index),
    );
  }
}
