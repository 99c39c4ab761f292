// Handlers that store, read, list and drop objects for this tab.
import { concatBytes } from '../../../../lib/bytes/bytes.ts';
import { rendezvousRank } from '../../../../lib/distributed/rendezvous-hashing.ts';
import type { ObjectId } from '../../../../lib/ids.ts';
import { unwrap } from '../../../../lib/outcome.ts';
import { segmentBytesMax, smallBytesMax, tinyBytesMax } from '../../../../protocol/limits.ts';
import { shardBundleType } from '../../../../protocol/objects/shard-bundle.ts';
import { WithBuffers } from '../../../../platform/service.ts';
import { bufferOf } from '../store/admission.ts';
import { leafHash } from '../coding/leaf-hash.ts';
import { combineGroupHealth, objectHealthOf } from '../holdings/object-health.ts';
import type { BlocksComponents, BlocksHandlers } from '../create-components.ts';

export function createObjectHandlers(
  components: BlocksComponents,
): Pick<
  BlocksHandlers,
  | 'putObject'
  | 'getManifest'
  | 'getHealth'
  | 'banObjects'
  | 'listObjects'
  | 'hintLocations'
  | 'beginPut'
  | 'addSegment'
  | 'finishPut'
  | 'abortPut'
  | 'readSegment'
  | 'countMissingBytes'
  | 'verifySegment'
> {
  const {
    platform,
    self,
    state,
    store,
    placer,
    uploads,
    holdings,
    admission,
    blocklist,
    traffic,
    locations,
    remoteReader,
    reader,
    swarm,
    bundles,
    repair,
    seeder,
    currentHealth,
  } = components;
  const isSteward = (id: ObjectId, isAuthor: boolean) => {
    const alive = holdings.of(id).filter(({ status }) => status === 'alive');
    const { online, k } = objectHealthOf(alive, 1);
    if (online < k) return (isAuthor || online > 0) && store.hasAllSegments(id);
    const holders = alive.map(({ peer }) => peer);
    return holders.includes(self.peer) && rendezvousRank(id, self.peer, holders) === 0;
  };

  return {
    putObject: async ({ segments, coded = false, early = false, ...settings }, call) => {
      await state.loaded;
      admission.checkRetention(settings);
      const buffers = segments.map((index) => bufferOf(call, index, segmentBytesMax));
      if (buffers.length === 1 && buffers[0]!.length <= smallBytesMax) {
        const segment = buffers[0]!.slice();
        const size = segment.length;
        return new Promise((resolve, reject) => {
          const onRetained = (id: ObjectId) => resolve({ id, size, copies: 0 });
          placer
            .placeSmall(segment, settings, {
              ...(coded && { coder: platform.coder }),
              ...(early && size <= tinyBytesMax && { onRetained }),
            })
            .then((placed) => uploads.onPlaced(unwrap(placed)))
            .then(resolve, reject);
        });
      }
      const put = uploads.create(settings);
      const added = await Promise.all(buffers.map((buffer) => put.add(buffer)));
      const refused = added.find(({ ok }) => !ok);
      if (refused !== undefined) await put.abort();
      return uploads.onPlaced(unwrap(refused?.ok === false ? refused : await put.finish()));
    },
    getManifest: async ({ id, shared }) => {
      await state.loaded;
      blocklist.checkReadable(id);
      return {
        manifest: shared ? await swarm.manifest(id) : (await bundles.encodedManifest(id)).manifest,
      };
    },
    getHealth: async ({ id: member, remote: includeRemote = false }) => {
      await state.loaded;
      const id = await bundles.containerOf(member);
      const { k, n, type } = await reader.manifest(id);
      const here = currentHealth(id, k, n);
      // Bundles are stored by other groups, even if the submitter's browser has a copy too.
      const there =
        includeRemote && (here.online < here.k || type === shardBundleType)
          ? await remoteReader.health(id)
          : undefined;
      return {
        ...here,
        ...(there && combineGroupHealth(here, there)),
        heldHereBytes: store.storedBytesOf(id),
        repairing: repair.repairing(id),
      };
    },
    banObjects: async ({ ids: requested, type, owner }) => {
      await state.loaded;
      const ids = requested.filter(
        (id) => type === undefined || store.facts(id)?.type.split(';')[0] === type,
      );
      await (owner === undefined ? admission.dropObsolete(ids) : admission.ban(ids, owner));
      return {};
    },
    listObjects: async ({ of, after, max, named }) => {
      await state.loaded;
      const objects = [];
      for (const id of store.objects(after)) {
        const facts = store.facts(id);
        if (facts === undefined || store.isReleased(id) || (named === true && facts.name === ''))
          continue;
        const { name, type, size, expires, softExpiry, by, job } = facts;
        const mine = by === self.identity;
        if (of === (mine ? 'kept' : 'mine') || (of === 'stewarded' && !isSteward(id, mine)))
          continue;
        const heldHereBytes = store.storedBytesOf(id);
        if (of === 'kept' && heldHereBytes === 0 && size > 0) continue;
        if (objects.length === max) return { objects, next: objects.at(-1)!.id };
        const { copies: _, ...health } = currentHealth(id, facts.k, facts.n);
        objects.push({
          id,
          name,
          type,
          size,
          expires,
          ...(softExpiry && { softExpiry }),
          by,
          mine,
          ...(job && { job }),
          heldHereBytes,
          ...health,
          repairing: repair.repairing(id),
        });
      }
      return { objects, next: null };
    },
    beginPut: async (settings) => {
      await state.loaded;
      admission.checkRetention(settings);
      return { put: uploads.open(settings) };
    },
    addSegment: async ({ put, data }, call) => {
      unwrap(await uploads.get(put).add(bufferOf(call, data, segmentBytesMax)));
      return {};
    },
    finishPut: async ({ put }) => {
      const upload = uploads.get(put);
      const placed = unwrap(await upload.finish());
      uploads.close(put);
      if (upload.settings.staged === true) void seeder.seed(placed.id);
      return uploads.onPlaced(placed);
    },
    abortPut: ({ put }) => {
      uploads.abort(put);
      return {};
    },
    readSegment: async ({ object, segment, pin, borrowed, shared, isForOthers }) => {
      await state.loaded;
      blocklist.checkReadable(object);
      const read = () => (shared ? swarm : bundles).chunks(object, segment, pin ?? false);
      const chunks = await (isForOthers ? read() : traffic.readForUser(object, read));
      // A reader that does not merely borrow the bytes gets a copy, because it may transfer them
      // to a Worker.
      return new WithBuffers({ data: 0 }, borrowed === true ? chunks : [concatBytes(chunks)]);
    },
    countMissingBytes: async ({ object, from = 0, end }) => {
      await state.loaded;
      const missing = (await swarm.manifest(object)).segments
        .slice(from, end)
        .filter(({ hash }) => !store.has(hash) && !store.isCached(hash));
      return { missingBytes: missing.reduce((sum, { size }) => sum + size, 0) };
    },
    verifySegment: async ({ object, segment, data }, call) => {
      await state.loaded;
      const bytes = bufferOf(call, data, segmentBytesMax);
      const listed = (await reader.manifest(object)).segments[segment];
      const hash = await leafHash(platform.digest, bytes);
      return { matches: listed?.size === bytes.length && listed.hash === hash };
    },
    hintLocations: ({ ids, groups }) => {
      locations.hint(ids, groups);
      return {};
    },
  };
}
