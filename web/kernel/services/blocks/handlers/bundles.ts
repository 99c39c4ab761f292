// Handlers that create and open bundles, and drop the loose results that a bundle replaces.
import type { ObjectId } from '../../../../lib/ids.ts';
import { ignoreFault } from '../../../../lib/outcome.ts';
import { bundleHeaderBytesMax } from '../../../../protocol/limits.ts';
import { shardBundleType } from '../../../../protocol/objects/shard-bundle.ts';
import { WithBuffers } from '../../../../platform/service.ts';
import { bufferOf } from '../store/admission.ts';
import { packBundle } from '../write/bundle-writer.ts';
import { objectHealthOf } from '../holdings/object-health.ts';
import type { BlocksComponents, BlocksHandlers } from '../create-components.ts';

export function createBundleHandlers(
  components: BlocksComponents,
): Pick<BlocksHandlers, 'createBundle' | 'openBundle' | 'dropBundled'> {
  const { state, uploads, holdings, admission, locations, reader, bundles } = components;

  /** Announcements may be late, so an object that seems lost is probed. */
  const isAvailable = async (id: ObjectId) => {
    const { online, k } = objectHealthOf(holdings.of(id), 1);
    return online >= k || (await reader.chunks(id, 0, false).catch(ignoreFault)) !== undefined;
  };

  return {
    createBundle: async ({ objects, header, expires, softExpiry, owner, job }, call) => {
      await state.loaded;
      admission.checkRetention({ expires, softExpiry, job });
      const missing: ObjectId[] = [];
      const segments = packBundle(
        bundles,
        isAvailable,
        objects,
        bufferOf(call, header, bundleHeaderBytesMax),
        missing,
      );
      const put = uploads.create({
        name: '',
        type: shardBundleType,
        expires,
        softExpiry,
        owner,
        job,
      });
      const { id } = uploads.onPlaced(await put.storeAll(segments));
      return { id, missing };
    },
    openBundle: async ({ id, groups }) => {
      await state.loaded;
      locations.hint([id], groups);
      const { header, objects } = await bundles.open(id);
      return new WithBuffers({ header: 0, objects }, [header]);
    },
    dropBundled: async ({ results }) => {
      await state.loaded;
      await admission.dropBundled(results);
      return {};
    },
  };
}
