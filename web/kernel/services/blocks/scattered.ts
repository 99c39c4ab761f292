// The last resort of a read: an object's holders have ended up in different groups, none of which has k slices. The slices are then
// collected from the tabs that announce the object.
import { sliceBytes } from '../../lib/erasure/slices.ts';
import type { ObjectId, PeerId } from '../../lib/ids.ts';
import { lengthOf, type Pieces } from '../../lib/pieces.ts';
import type { Platform } from '../../platform.ts';
import { blocksContract } from '../../protocol/contracts/blocks.ts';
import type { ObjectManifest } from '../../protocol/object.ts';
import type { Bus } from '../../service.ts';
import { indexesOf, isSmall, layoutOf, type Layout } from './coding.ts';
import { leafHash } from './leaf-hash.ts';
import type { Locations } from './locations.ts';
import { verifyRecoding } from './manifest.ts';
import { transferMs } from './neighbours.ts';
import { firstDistinct, firstOf } from './race.ts';
import { kFor } from './redundancy.ts';
import type { WhoHolds } from './slots.ts';

const recodingHedgeMs = 100;

export class Scattered {
  constructor(
    private readonly platform: Platform,
    private readonly bus: Bus,
    private readonly locations: Locations,
    private readonly holdings: WhoHolds,
  ) {}

  /** Yields k verified slices of the segment for each coding that has enough. */
  async *slices(id: ObjectId, manifest: ObjectManifest, segment: number): AsyncGenerator<[Layout, Map<number, Pieces>]> {
    if (manifest.k === 1 && isSmall(manifest)) return;
    const contacts = (await this.locations.announced('object', id)).flatMap((group) => group.contacts);
    if (contacts.length === 0) return;
    const peers = [...new Set([...this.holdings.of(id).map(({ peer }) => peer), ...contacts])];
    for (const k of new Set([manifest.k, ...Array.from({ length: kFor(Infinity) }, (_, i) => i + 1)])) {
      if (k === 1) continue;
      const layout = k === manifest.k ? layoutOf(manifest, undefined) : await this.#recoded(id, manifest, k, peers);
      const found = layout && (await this.#collect(layout, segment, sliceBytes(manifest.segments[segment]!.size, k), peers));
      if (layout !== undefined && found?.size === k) yield [layout, found];
    }
  }

  #recoded(object: ObjectId, manifest: ObjectManifest, k: number, peers: readonly PeerId[]): Promise<Layout | undefined> {
    return firstOf(this.platform.clock, peers, recodingHedgeMs, async (peer) => {
      const reply = await this.bus.ask(blocksContract, 'recodings', 'get', { object, k }, { peer });
      const bytes = reply.ok ? reply.value.buffers[reply.value.body.recoding] : undefined;
      if (!reply.ok || bytes === undefined) return undefined;
      const recoding = await verifyRecoding(this.platform, { bytes, signature: reply.value.body.signature });
      const fits = recoding?.object === object && recoding.k === k && recoding.slices.length === manifest.segments.length;
      return fits ? layoutOf(manifest, recoding) : undefined;
    });
  }

  async #collect(layout: Layout, segment: number, size: number, peers: readonly PeerId[]): Promise<Map<number, Pieces>> {
    const hashes = indexesOf(layout).map((index) => layout.hash(segment, index));
    const query = async (peer: PeerId) => {
      const reply = await this.bus.ask(blocksContract, 'slices', 'query', { hashes }, { peer });
      return indexesOf(layout).flatMap((index) => (reply.ok && reply.value.body.held.includes(index) ? [{ peer, index }] : []));
    };
    const timeoutMs = transferMs(size);
    const download = async ({ peer, index }: { peer: PeerId; index: number }) => {
      const hash = hashes[index]!;
      const reply = await this.bus.ask(blocksContract, 'slices', 'get', { hash }, { peer, timeoutMs });
      const pieces = reply.ok ? reply.value.buffers : [];
      return lengthOf(pieces) === size && (await leafHash(this.platform.digest, pieces)) === hash ? pieces : undefined;
    };
    const sources = (await Promise.all(peers.map(query))).flat();
    return firstDistinct(this.platform.clock, layout.k, sources, ({ index }) => index, timeoutMs, download);
  }
}
