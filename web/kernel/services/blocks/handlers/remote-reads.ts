// Handlers that read objects on behalf of other peers: for other groups, and as a node of a swarm
// tree.
import { splitBuffers } from '../../../../lib/bytes/buffer-list.ts';
import type { ObjectId } from '../../../../lib/ids.ts';
import { FaultError } from '../../../../lib/outcome.ts';
import { buffersPerMessageMax, dataChunkBytes } from '../../../../protocol/limits.ts';
import { WithBuffers } from '../../../../platform/service.ts';
import type { BlocksComponents, BlocksHandlers } from '../create-components.ts';

export function createRemoteReadHandlers(
  components: BlocksComponents,
): Pick<
  BlocksHandlers,
  'proxyManifest' | 'proxySegment' | 'proxyHealth' | 'fetchSwarmManifest' | 'fetchSwarmSegment'
> {
  const { state, remoteReader, reader, swarm, seeder, blocklist, traffic, currentHealth } =
    components;
  const optionsFor = (id: ObjectId) => ({
    isForOthers: traffic.isForOthers(reader.cachedManifest(id)?.manifest ?? {}),
  });
  return {
    proxyManifest: async ({ id }) => {
      await state.loaded;
      blocklist.checkServable(id);
      return remoteReader.serve(
        async () => new WithBuffers({ manifest: 0 }, [(await reader.manifestInGroup(id)).bytes]),
      );
    },
    proxySegment: async ({ object, segment }) => {
      await state.loaded;
      blocklist.checkServable(object);
      if (seeder.get(object) !== undefined)
        throw new FaultError('overloaded', 'This tab is uploading the object. Ask another member.');
      return remoteReader.serve(
        async () =>
          new WithBuffers(
            { data: 0 },
            [(await reader.segmentInGroup(object, segment)).slice()],
            optionsFor(object),
          ),
      );
    },
    proxyHealth: async ({ id }) => {
      await state.loaded;
      const { k, n } = (await remoteReader.serve(() => reader.manifestInGroup(id))).manifest;
      const { copies: _, ...health } = currentHealth(id, k, n);
      return health;
    },
    fetchSwarmManifest: async ({ id, groups }, { from }) => {
      await state.loaded;
      blocklist.checkServable(id);
      return new WithBuffers({ manifest: 0 }, [await swarm.serveManifest(id, groups, from)]);
    },
    fetchSwarmSegment: async (request, { from }) => {
      await state.loaded;
      blocklist.checkServable(request.object);
      const served = await swarm.serve(request, from);
      return 'peer' in served
        ? { referral: served }
        : new WithBuffers(
            { referral: null },
            splitBuffers(served, dataChunkBytes, buffersPerMessageMax),
            optionsFor(request.object),
          );
    },
  };
}
