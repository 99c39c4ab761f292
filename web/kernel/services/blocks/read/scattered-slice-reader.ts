// The last resort of a read: an object's holders have ended up in different groups, none of which
// has k slices. The slices are then collected from the tabs that announce the object.
import { sliceBytes } from '../../../../lib/erasure/split-join-slices.ts';
import type { ObjectId, PeerId } from '../../../../lib/ids.ts';
import { totalLength, type BufferList } from '../../../../lib/bytes/buffer-list.ts';
import type { Platform } from '../../../../platform/ports.ts';
import { blocksContract } from '../../../../protocol/contracts/blocks.ts';
import type { ObjectManifest } from '../../../../protocol/objects/object-manifest.ts';
import type { Bus } from '../../../../platform/service.ts';
import { indexesOf, isSmall, layoutOf, type SliceLayout } from '../coding/layout.ts';
import { leafHash } from '../coding/leaf-hash.ts';
import type { ObjectLocator } from '../tracker/object-locator.ts';
import { verifyRecoding } from '../coding/manifest-codec.ts';
import { transferMs } from '../member-view.ts';
import type { TrafficPolicy } from '../traffic-policy.ts';
import { hedgedDistinct, hedgedFirst } from './hedged-requests.ts';
import { kFor } from '../coding/redundancy-policy.ts';
import type { HoldingsView } from '../holdings/slot-types.ts';

const recodingHedgeMs = 100;

export class ScatteredSliceReader {
  constructor(
    private readonly platform: Platform,
    private readonly bus: Bus,
    private readonly locations: ObjectLocator,
    private readonly holdings: HoldingsView,
    private readonly traffic: TrafficPolicy,
  ) {}

  /** Yields k verified slices of the segment for each coding that has enough. */
  async *slices(
    id: ObjectId,
    manifest: ObjectManifest,
    segment: number,
  ): AsyncGenerator<[SliceLayout, Map<number, BufferList>]> {
    if (manifest.k === 1 && isSmall(manifest)) return;
    const contacts = (await this.locations.announced('object', id)).flatMap(
      (group) => group.contacts,
    );
    if (contacts.length === 0) return;
    const peers = [...new Set([...this.holdings.of(id).map(({ peer }) => peer), ...contacts])];
    for (const k of new Set([
      manifest.k,
      ...Array.from({ length: kFor(Infinity) }, (_, i) => i + 1),
    ])) {
      if (k === 1) continue;
      const layout =
        k === manifest.k
          ? layoutOf(manifest, undefined)
          : await this.#recoded(id, manifest, k, peers);
      const found = layout && (await this.#collect(id, manifest, layout, segment, peers));
      if (layout !== undefined && found?.size === k) yield [layout, found];
    }
  }

  #recoded(
    object: ObjectId,
    manifest: ObjectManifest,
    k: number,
    peers: readonly PeerId[],
  ): Promise<SliceLayout | undefined> {
    return hedgedFirst(this.platform.clock, peers, recodingHedgeMs, async (peer) => {
      const reply = await this.bus.ask(blocksContract.fetchRecoding, { object, k }, { peer });
      const bytes = reply.ok ? reply.value.buffers[reply.value.body.recoding] : undefined;
      if (!reply.ok || bytes === undefined) return undefined;
      const recoding = await verifyRecoding(this.platform, {
        bytes,
        signature: reply.value.body.signature,
      });
      const fits =
        recoding?.object === object &&
        recoding.k === k &&
        recoding.slices.length === manifest.segments.length;
      return fits ? layoutOf(manifest, recoding) : undefined;
    });
  }

  async #collect(
    id: ObjectId,
    manifest: ObjectManifest,
    layout: SliceLayout,
    segment: number,
    peers: readonly PeerId[],
  ): Promise<Map<number, BufferList>> {
    const hashes = indexesOf(layout).map((index) => layout.hash(segment, index));
    const query = async (peer: PeerId) => {
      const reply = await this.bus.ask(blocksContract.listHeldSlices, { hashes }, { peer });
      return indexesOf(layout).flatMap((index) =>
        reply.ok && reply.value.body.held.includes(index) ? [{ peer, index }] : [],
      );
    };
    const size = sliceBytes(manifest.segments[segment]!.size, layout.k);
    const timeoutMs = transferMs(size);
    const download = async ({ peer, index }: { peer: PeerId; index: number }) => {
      const hash = hashes[index]!;
      const reply = await this.traffic.fetch(id, manifest, (isForOthers) =>
        this.bus.ask(blocksContract.fetchSlice, { hash }, { peer, timeoutMs, isForOthers }),
      );
      const chunks = reply.ok ? reply.value.buffers : [];
      return totalLength(chunks) === size && (await leafHash(this.platform.digest, chunks)) === hash
        ? chunks
        : undefined;
    };
    const sources = (await Promise.all(peers.map(query))).flat();
    return hedgedDistinct(
      this.platform.clock,
      layout.k,
      sources,
      ({ index }) => index,
      timeoutMs,
      download,
    );
  }
}
