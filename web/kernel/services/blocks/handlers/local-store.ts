// Handlers that fill and query this tab's store: slices, manifests, re-codings and holdings for
// other members, full copies, and reserved space.
import { ignoreFault, FaultError } from '../../../../lib/outcome.ts';
import { joinBuffers, splitBuffers } from '../../../../lib/bytes/buffer-list.ts';
import {
  buffersPerMessageMax,
  dataChunkBytes,
  segmentBytesMax,
} from '../../../../protocol/limits.ts';
import { WithBuffers } from '../../../../platform/service.ts';
import { bufferOf } from '../store/admission.ts';
import { tinySegmentOf } from '../coding/layout.ts';
import { parseManifest, verifyRecoding } from '../coding/manifest-codec.ts';
import type { BlocksComponents, BlocksHandlers } from '../create-components.ts';
import type { Slot } from '../holdings/slot-types.ts';

export function createStoreHandlers(
  components: BlocksComponents,
): Pick<
  BlocksHandlers,
  | 'refreshQuota'
  | 'reserveQuota'
  | 'copyObject'
  | 'backUpObjects'
  | 'storeManifest'
  | 'fetchManifest'
  | 'storeSlice'
  | 'storeSlices'
  | 'fetchSlice'
  | 'listHeldSlices'
  | 'storeRecoding'
  | 'fetchRecoding'
  | 'followHoldings'
  | 'pullHoldings'
  | 'announceHoldings'
> {
  const {
    platform,
    self,
    state,
    own,
    store,
    holdings,
    admission,
    blocklist,
    traffic,
    locations,
    bundles,
    copier,
    repair,
  } = components;
  const expectSlot = (slot: Slot) => {
    if (!store.hasSlot(slot))
      throw new FaultError('not-found', 'This tab no longer has all slices of the object.');
  };
  return {
    storeManifest: async ({ manifest, slot }, call) => {
      await state.loaded;
      const bytes = bufferOf(call, manifest, segmentBytesMax);
      const parsed = parseManifest(bytes);
      if (parsed === undefined)
        throw new FaultError('malformed', 'The object manifest is invalid.');
      const object = await admission.admitManifest(call, bytes, parsed);
      if (slot !== undefined) expectSlot({ object, ...slot });
      return {};
    },
    fetchManifest: async ({ id }) => {
      await state.loaded;
      blocklist.checkServable(id);
      const bytes = store.manifestBytes(id);
      if (bytes === undefined)
        throw new FaultError('not-found', 'This tab does not have the object.');
      const segment = tinySegmentOf(store.manifest(id));
      const chunks = segment && (await store.chunks(segment.hash));
      return chunks === undefined
        ? new WithBuffers({ manifest: 0 }, [bytes])
        : new WithBuffers({ manifest: 0, data: 1 }, [bytes, joinBuffers(chunks)]);
    },
    storeSlice: async (slice, call) => {
      await state.loaded;
      traffic.checkReceived(call.identity, slice.job?.owner ?? slice.owner);
      await admission.admitSlice(slice, call);
      return {};
    },
    storeSlices: async ({ slices }, call) => {
      await state.loaded;
      for (const { owner } of slices) traffic.checkReceived(call.identity, owner);
      const stored = await Promise.all(
        slices.map((slice) =>
          admission.admitSlice(slice, call, true).then(() => true, ignoreFault),
        ),
      );
      return { kept: slices.flatMap((_, i) => (stored[i] === true ? [i] : [])) };
    },
    fetchSlice: async ({ hash }) => {
      await state.loaded;
      const objects = store.referrersOf(hash);
      blocklist.checkServable(...objects);
      const chunks = await store.chunks(hash);
      if (chunks === undefined)
        throw new FaultError('not-found', 'This tab does not have the slice.');
      return new WithBuffers({}, splitBuffers(chunks, dataChunkBytes, buffersPerMessageMax), {
        isForOthers: objects.every((id) => traffic.isForOthers(store.facts(id) ?? {})),
      });
    },
    listHeldSlices: async ({ hashes, kept }) => {
      await state.loaded;
      const held = hashes.flatMap((hash, i) =>
        (kept === true ? store.isRetained(hash) : store.has(hash)) ? [i] : [],
      );
      return { held, store: own.store() };
    },
    storeRecoding: async ({ recoding, signature, slot }, call) => {
      await state.loaded;
      const bytes = bufferOf(call, recoding, segmentBytesMax);
      const parsed = await verifyRecoding(platform, { bytes, signature });
      if (parsed === undefined)
        throw new FaultError('malformed', 'The re-coding is invalid, or not signed by its author.');
      await admission.admitRecoding(call, { bytes, signature }, parsed);
      if (slot !== undefined) expectSlot({ object: parsed.object, ...slot });
      return {};
    },
    fetchRecoding: async ({ object, k }) => {
      await state.loaded;
      const signed = store.signedRecoding(object, k);
      if (signed === undefined)
        throw new FaultError('not-found', 'This tab does not have the re-coding.');
      return new WithBuffers({ recoding: 0, signature: signed.signature }, [signed.bytes]);
    },
    followHoldings: async () => {
      await state.loaded;
      await holdings.follow();
      return {};
    },
    pullHoldings: async (request) => {
      await state.loaded;
      return holdings.respond(request);
    },
    announceHoldings: (request, call) => {
      holdings.onUpdate(call.from, request);
      return {};
    },
    refreshQuota: async () => {
      await state.loaded;
      await store.refreshQuota();
      return {};
    },
    reserveQuota: async ({ holder, usedBytes, wantedBytes }) => {
      await state.loaded;
      return { grantedBytes: await store.reserve(holder, usedBytes, wantedBytes) };
    },
    copyObject: async ({ id, owner, groups = [], retain }) => {
      await state.loaded;
      if (!own.storesData() && (owner !== self.identity || own.store() === null))
        throw new FaultError('refused', 'This tab does not store data for others.');
      locations.hint([id], groups);
      if (retain === true) repair.releases.retain(id);
      await copier.copy(await bundles.containerOf(id));
      return {};
    },
    backUpObjects: async (request, call) => {
      await state.loaded;
      await copier.backUp(request, call);
      return {};
    },
  };
}
