// Reads objects that this group does not hold from members of other groups, each of which reads
// within its own group. Responses are verified against the requested hash, so the sender need not
// be trusted.
import type { ObjectId, PeerId } from '../../../../lib/ids.ts';
import { Semaphore } from '../../../../platform/runtime/semaphore.ts';
import { foreignLinkIdleMs, relayFirstBytesMax } from '../../../../protocol/limits.ts';
import type { Platform } from '../../../../platform/ports.ts';
import { blocksContract } from '../../../../protocol/contracts/blocks.ts';
import type { GroupContacts } from '../../../../protocol/contracts/tracker.ts';
import type { ObjectManifest } from '../../../../protocol/objects/object-manifest.ts';
import type { Bus } from '../../../../platform/service.ts';
import { isStaged } from '../coding/layout.ts';
import { leafHash } from '../coding/leaf-hash.ts';
import type { ObjectLocator } from '../tracker/object-locator.ts';
import { idOfManifest, manifestBytesMax } from '../coding/manifest-codec.ts';
import { transferMs, type MemberView } from '../member-view.ts';
import type { TrafficPolicy } from '../traffic-policy.ts';
import { hedgedFirst, type MayHedge } from './hedged-requests.ts';

const hedgeMs = 2_000;
/** A silent contact may be waiting for the author's uplink, and so would any other. */
const uploadWaitMs = 10_000;
/** Reads served for other groups: concurrent and queued. A refused reader tries another peer. */
const servedMax = 16;
const queuedMax = 512;

export class RemoteGroupReader {
  readonly #serving = new Semaphore(servedMax, queuedMax);

  constructor(
    private readonly platform: Platform,
    private readonly bus: Bus,
    private readonly memberView: MemberView,
    private readonly locations: ObjectLocator,
    private readonly traffic: TrafficPolicy,
  ) {}

  isHinted(id: ObjectId): boolean {
    return this.locations.hintsOf(id).length > 0;
  }

  /** The verified, encoded manifest of `id`; undefined if no peer has it. */
  manifest(id: ObjectId): Promise<Uint8Array | undefined> {
    return this.search(id, async (peer) => {
      const reply = await this.bus.ask(
        blocksContract.proxyManifest,
        { id },
        { peer, timeoutMs: transferMs(manifestBytesMax) },
      );
      const bytes = reply.ok ? reply.value.buffers[reply.value.body.manifest] : undefined;
      return bytes !== undefined && (await idOfManifest(this.platform.digest, bytes)) === id
        ? bytes
        : undefined;
    });
  }

  /** The verified bytes of a segment; undefined if no peer has them. */
  segment(object: ObjectId, manifest: ObjectManifest, segment: number) {
    const { hash, size } = manifest.segments[segment]!;
    const patienceMs = isStaged(manifest) ? uploadWaitMs : 0;
    // A long timeout gets a direct link. Relaying a large reply would cost a third tab its uplink.
    const timeoutMs = Math.max(
      2 * transferMs(size) + 8 * patienceMs,
      size > relayFirstBytesMax ? foreignLinkIdleMs : 0,
    );
    const attempt = async (peer: PeerId) => {
      const reply = await this.traffic.fetch(object, manifest, (isForOthers) =>
        this.bus.ask(
          blocksContract.proxySegment,
          { object, segment },
          { peer, timeoutMs, isForOthers },
        ),
      );
      const bytes = reply.ok ? reply.value.buffers[reply.value.body.data] : undefined;
      return bytes?.length === size && (await leafHash(this.platform.digest, bytes)) === hash
        ? bytes
        : undefined;
    };
    const mayHedge = async (running: readonly PeerId[], waitedMs: number) =>
      waitedMs >= patienceMs * running.length &&
      this.memberView.mayHedge(running, waitedMs, hedgeMs);
    return this.memberView.trackInbound(size, () =>
      this.search(object, attempt, mayHedge, segment),
    );
  }

  /** The object's health in another group that can read it; undefined if none can. */
  health(id: ObjectId) {
    return this.search(id, async (peer) => {
      if (this.memberView.members().some((member) => member.peer === peer)) return undefined;
      const reply = await this.bus.ask(
        blocksContract.proxyHealth,
        { id },
        { peer, timeoutMs: 5_000 },
      );
      return reply.ok && reply.value.body.online >= reply.value.body.k
        ? reply.value.body
        : undefined;
    });
  }

  /** Runs `read` on behalf of another group. @throws FaultError 'overloaded' */
  serve<T>(read: () => Promise<T>): Promise<T> {
    return this.#serving.run(read);
  }

  /**
   * Tries members of the hinted groups, then of those that announce the object, then store nodes,
   * then neighbours. `rotation` picks the contact to start with, which spreads the segments of a
   * large object over several uplinks.
   */
  async search<T>(
    id: ObjectId,
    attempt: (peer: PeerId) => Promise<T | undefined>,
    mayHedge?: MayHedge<PeerId>,
    rotation = 0,
  ): Promise<T | undefined> {
    const { locations } = this;
    const tried = new Set([this.bus.self.peer]);
    const searchGroups = async (groups: readonly GroupContacts[]) => {
      const groupOf = interleave(groups, rotation);
      const tryPeer = async (peer: PeerId) => {
        tried.add(peer);
        const value = await attempt(peer);
        if (value !== undefined) locations.confirm(id, groupOf.get(peer)!, peer);
        return value;
      };
      const peers = [...groupOf.keys()].filter((peer) => !tried.has(peer));
      const found = await hedgedFirst(this.platform.clock, peers, hedgeMs, tryPeer, mayHedge);
      if (found === undefined) for (const { group } of groups) locations.invalidate(group);
      return found;
    };
    return (
      (await searchGroups(await locations.hinted(id))) ??
      (await searchGroups(await locations.announced('object', id))) ??
      (await searchGroups(await locations.announced('cached', id))) ??
      (await searchGroups(await locations.storeNodes())) ??
      searchGroups(locations.nearby())
    );
  }
}

/** The first contact of each group before the second of any. */
function interleave(
  groups: readonly GroupContacts[],
  rotation: number,
): Map<PeerId, GroupContacts> {
  const ranked = groups.flatMap((group) =>
    group.contacts.map((_, rank, all) => ({
      group,
      rank,
      peer: all[(rank + rotation) % all.length]!,
    })),
  );
  return new Map(
    ranked.toSorted((a, b) => a.rank - b.rank).map(({ peer, group }) => [peer, group]),
  );
}
