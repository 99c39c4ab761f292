// Blocks: objects named by their hash. They are cut into segments, and coded into slices on several stores; any k slices restore a segment.
import { atMost } from '../../lib/at-most.ts';
import { concatBytes } from '../../lib/bytes.ts';
import type { IdentityId, ObjectId } from '../../lib/ids.ts';
import { FaultError, unwrap } from '../../lib/outcome.ts';
import { cutPieces } from '../../lib/pieces.ts';
import { ignoreFault } from '../../lib/tasks.ts';
import {
  buffersPerMessageMax,
  bundleHeaderBytesMax,
  dataChunkBytes,
  segmentBytesMax,
  smallBytesMax,
  storeReadMsMax,
} from '../../limits.ts';
import type { Cancel } from '../../platform.ts';
import { bundleType } from '../../protocol/bundle.ts';
import { abuseContract } from '../../protocol/contracts/abuse.ts';
import { blocksContract } from '../../protocol/contracts/blocks.ts';
import { Denied } from '../../protocol/deny-list.ts';
import { resourcesContract } from '../../protocol/contracts/resources.ts';
import { WithBuffers, type ServiceFactory } from '../../service.ts';
import { Abroad } from './abroad.ts';
import { bufferOf, createAdmission } from './admission.ts';
import { Announcer } from './announcer.ts';
import { packBundle } from './bundle-writer.ts';
import { Bundles } from './bundles.ts';
import { Copier } from './copier.ts';
import { Gather } from './gather.ts';
import { Handover } from './handover.ts';
import { acrossGroups, copiesOf, healthOf, heldOf, lossEstimate } from './health.ts';
import { Holdings } from './holdings.ts';
import { Locations } from './locations.ts';
import { parseManifest, verifyRecoding } from './manifest.ts';
import { Neighbours } from './neighbours.ts';
import { Placer, type Placed } from './placer.ts';
import { Put } from './put.ts';
import { PutClaims } from './put-claims.ts';
import { nMaxOf } from './redundancy.ts';
import { Repair } from './repair.ts';
import { Scattered } from './scattered.ts';
import { SliceStore } from './slice-store.ts';
import { spareBy } from './spare.ts';
import { Swarm } from './swarm.ts';

export const putsMax = 64;
/** A put that nobody has touched for this long is given up. */
export const putIdleMs = 600_000;
const sweepEveryMs = 60_000;
const MiB = 1024 * 1024;

export const blocksService: ServiceFactory<typeof blocksContract> = (context) => {
  const { platform, self } = context;
  const { clock, storage } = platform;
  /** Others can look for a store by name only if it outlives the page and this tab speaks for it. */
  const ownStore = storage.durable && platform.profileRole !== 'second' ? storage.store : null;
  const isStoreNode = platform.profileRole === 'store';

  let running = false;
  /** Published once, for a store node's operator: what it refuses may be kept nowhere else for long. */
  let refusal = '';
  let cancels: Cancel[] = [];
  let cancelUsage: Cancel | undefined;
  let cancelSweep: Cancel | undefined;
  let donating = false;
  let mayUpload = true;
  let loaded: Promise<void> = Promise.resolve();
  let isLoaded = false;
  let nextPut = 1;
  const puts = new Map<number, Put>();
  const claims = new PutClaims((hashes) => store.forget(hashes));

  const publishSoon = () => {
    if (!running) return;
    cancelUsage ??= clock.after(250, () => {
      cancelUsage = undefined;
      const { waiting, running: at, doneBytes, bytesPerSecond } = repair.status();
      const usage = store.usage();
      context.tell(resourcesContract, 'activity', 'update', { storedBytes: usage.usedBytes }, self.peer);
      context.publish('usage', {
        ...usage,
        ...(refusal !== '' && { problem: refusal }),
        durable: ownStore !== null,
        repair: { waiting, running: at, doneBytes, bytesPerSecond },
        forgers: [...neighbours.lastForgers()],
      });
      refusal = '';
    });
  };
  const store = new SliceStore(platform, publishSoon);
  const neighbours = new Neighbours(context, clock, publishSoon);
  const own = { store: () => ownStore, keeps: () => (donating || isStoreNode) && ownStore !== null };
  const placer = new Placer(platform, context, store, neighbours, own);
  const holdings = new Holdings(platform, context, store, () => neighbours.members(), own.store);
  const admission = createAdmission(platform, self, store, own, () => {
    if (!isStoreNode) return;
    refusal = 'The store has refused data for lack of room: one person may fill three quarters of it.';
    publishSoon();
  });
  const locations = new Locations(clock, context);
  const abroad = new Abroad(platform, context, neighbours, locations);
  const announcer = new Announcer(clock, context, store, holdings);
  const scattered = new Scattered(platform, context, locations, holdings);
  const gather = new Gather(platform, context, store, neighbours, holdings, abroad, scattered, (id) => announcer.pinned(id));
  const swarm = new Swarm(platform, context, store, neighbours, holdings, locations, abroad, gather);
  const handover = new Handover(context, store, neighbours, holdings, locations, () => mayUpload);
  const bundles = new Bundles(platform, store, gather, locations);
  const copier = new Copier(platform, context, gather, admission, locations, neighbours, holdings, own);
  const lied = (identity: IdentityId, what: string) => neighbours.forged(identity, what, clock.wall());
  const isForeign = (id: ObjectId) =>
    locations.neighbours().length > 0 && holdings.of(id).length === 0 && store.facts(id)?.by !== self.identity;
  const repair = new Repair(platform, context, store, neighbours, holdings, gather, placer, own.store, publishSoon, lied, isForeign);
  // A store node is there for the time when all other holders are gone, so their copies never replace its own.
  if (!isStoreNode) store.spare = spareBy((id) => holdings.of(id), ownStore);

  const sweep = () => {
    cancelSweep = clock.after(sweepEveryMs, sweep);
    void store.sweep();
    admission.sweep();
    gather.sweep();
    bundles.sweep();
    announcer.refresh();
    for (const [number, put] of puts) if (clock.now() - put.touchedAt > putIdleMs) giveUp(number, put);
  };

  const giveUp = (number: number, put: Put) => {
    puts.delete(number);
    void put.giveUp();
  };

  /** Counts the slices as held before their holders announce them. Too few copies are no failure, but repair is told to add them. */
  const watched = ({ id, size, k, given, copies, short }: Placed) => {
    for (const { to, index } of given) holdings.assume(to.peer, { object: id, k, index });
    repair.put(id, short);
    announcer.uploaded(id);
    return { id, size, copies };
  };

  /** How well an object is held now, by what the stores have announced. */
  const healthNow = (id: ObjectId, k: number, n: number) => {
    const held = holdings.of(id);
    const health = healthOf(held, k);
    const others = heldOf(
      held.filter(({ identity, status }) => (identity !== self.identity || ownStore === null) && status === 'alive'),
      health.k,
    );
    return {
      copies: copiesOf(others, health.k),
      k: health.k,
      n: health.k === k ? n : nMaxOf(health.k),
      held: health.held,
      online: health.online,
      lossEstimate: lossEstimate(health.held, health.k),
    };
  };

  const putOf = (number: number): Put => {
    const put = puts.get(number);
    if (put === undefined) throw new FaultError('not-found', 'That put has ended.');
    put.touchedAt = clock.now();
    return put;
  };

  /** Announcements may be late, so an object that seems lost is probed. */
  const isAvailable = async (id: ObjectId) => {
    const { online, k } = healthOf(holdings.of(id), 1);
    return online >= k || (await gather.pieces(id, 0, false).catch(ignoreFault)) !== undefined;
  };

  /** A copy, because the page may reuse or transfer its bytes later. */
  const owned = (bytes: Uint8Array) => bytes.slice();

  return {
    contract: blocksContract,
    handlers: {
      objects: {
        insert: async ({ segments, coded = false, ...settings }, call) => {
          await loaded;
          admission.checkExpiry(settings.expires);
          const runs = segments.map((index) => owned(bufferOf(call, index, segmentBytesMax)));
          if (runs.length === 1 && runs[0]!.length <= smallBytesMax)
            return watched(unwrap(await placer.placeSmall(runs[0]!, settings, coded ? platform.coder : undefined)));
          const put = new Put(placer, store, platform.coder, claims, settings, clock.now());
          const added = await Promise.all(runs.map((run) => put.add(run)));
          const refused = added.find(({ ok }) => !ok);
          if (refused !== undefined) await put.giveUp();
          return watched(unwrap(refused?.ok === false ? refused : await put.finish()));
        },
        get: async ({ id, shared }) => {
          await loaded;
          return { manifest: shared ? await swarm.manifest(id) : (await bundles.encodedManifest(id)).manifest };
        },
        lookup: async ({ id: member, abroad: beyond = false }) => {
          await loaded;
          const id = await bundles.containerOf(member);
          const { k, n, type } = await gather.manifest(id);
          const here = healthNow(id, k, n);
          // Bundles are kept by other groups, even if the submitter's browser has a copy too.
          const there = beyond && (here.online < here.k || type === bundleType) ? await abroad.health(id) : undefined;
          return { ...here, ...(there && acrossGroups(here, there)), heldHereBytes: store.bytesHere(id), repairing: repair.repairing(id) };
        },
        drop: async ({ ids: named, type }) => {
          await loaded;
          const ids = named.filter((id) => type === undefined || store.facts(id)?.type.split(';')[0] === type);
          await admission.ban(ids);
          return {};
        },
        query: async ({ of, after, max, named }) => {
          await loaded;
          const objects = [];
          for (const id of store.objects(after)) {
            const facts = store.facts(id);
            if (facts === undefined || (named === true && facts.name === '')) continue;
            const { name, type, size, expires, by } = facts;
            const mine = by === self.identity;
            if (of !== 'all' && mine !== (of === 'mine')) continue;
            const heldHereBytes = store.bytesHere(id);
            if (of === 'kept' && heldHereBytes === 0 && size > 0) continue;
            if (objects.length === max) return { objects, next: objects.at(-1)!.id };
            const { copies: _, ...health } = healthNow(id, facts.k, facts.n);
            objects.push({ id, name, type, size, expires, by, mine, heldHereBytes, ...health, repairing: repair.repairing(id) });
          }
          return { objects, next: null };
        },
      },
      reservation: {
        replace: async ({ usedBytes, wantedBytes }) => {
          await loaded;
          return { grantedBytes: await store.reserve(usedBytes, wantedBytes) };
        },
      },
      copies: {
        create: async ({ id, owner, groups = [], retain }) => {
          await loaded;
          if (!own.keeps() && (owner !== self.identity || own.store() === null))
            throw new FaultError('refused', 'This tab does not keep data for others.');
          locations.hint([id], groups);
          if (retain === true) repair.releases.retain(id);
          await copier.copy(await bundles.containerOf(id));
          return {};
        },
      },
      backups: {
        create: async (request, call) => {
          await loaded;
          await copier.backUp(request, call);
          return {};
        },
      },
      locations: {
        update: ({ ids, groups }) => {
          locations.hint(ids, groups);
          return {};
        },
      },
      bundles: {
        create: async ({ objects, header, expires, owner }, call) => {
          await loaded;
          admission.checkExpiry(expires);
          const missing: ObjectId[] = [];
          const segments = packBundle(bundles, isAvailable, objects, bufferOf(call, header, bundleHeaderBytesMax), missing);
          const put = new Put(placer, store, platform.coder, claims, { name: '', type: bundleType, expires, owner }, clock.now());
          const { id } = watched(await put.storeAll(segments));
          return { id, missing };
        },
        get: async ({ id, groups }) => {
          await loaded;
          locations.hint([id], groups);
          const { header, objects } = await bundles.open(id);
          return new WithBuffers({ header: 0, objects }, [header]);
        },
        delete: async ({ results }) => {
          await loaded;
          await admission.dropBundled(results);
          return {};
        },
      },
      puts: {
        create: async (settings) => {
          await loaded;
          admission.checkExpiry(settings.expires);
          if (puts.size >= putsMax) throw new FaultError('overloaded', 'Too many objects are being stored at once.');
          puts.set(nextPut, new Put(placer, store, platform.coder, claims, settings, clock.now()));
          return { put: nextPut++ };
        },
        insert: async ({ put, data }, call) => {
          unwrap(await putOf(put).add(owned(bufferOf(call, data, segmentBytesMax))));
          return {};
        },
        submit: async ({ put }) => {
          const ended = putOf(put);
          const placed = unwrap(await ended.finish());
          puts.delete(put);
          return watched(placed);
        },
        delete: ({ put }) => {
          const ended = puts.get(put);
          if (ended !== undefined) giveUp(put, ended);
          return {};
        },
      },
      segments: {
        get: async ({ object, segment, pin, lent, shared }) => {
          await loaded;
          const pieces = await (shared ? swarm : bundles).pieces(object, segment, pin ?? false);
          // A reader that does not merely borrow the bytes gets a copy, because it may transfer them to a Worker.
          return new WithBuffers({ data: 0 }, lent === true ? pieces : [concatBytes(pieces)]);
        },
      },
      abroad: {
        lookup: async ({ id }) => {
          await loaded;
          return abroad.serve(async () => new WithBuffers({ manifest: 0 }, [(await gather.manifestHere(id)).bytes]));
        },
        get: async ({ object, segment }) => {
          await loaded;
          return abroad.serve(async () => new WithBuffers({ data: 0 }, [(await gather.segmentHere(object, segment)).slice()]));
        },
        query: async ({ id }) => {
          await loaded;
          const { k, n } = (await abroad.serve(() => gather.manifestHere(id))).manifest;
          const { copies: _, ...health } = healthNow(id, k, n);
          return health;
        },
      },
      swarm: {
        lookup: async ({ id, groups }, { from }) => {
          await loaded;
          return new WithBuffers({ manifest: 0 }, [await swarm.serveManifest(id, groups, from)]);
        },
        get: async (request, { from }) => {
          await loaded;
          const served = await swarm.serve(request, from);
          return 'peer' in served
            ? { referral: served }
            : new WithBuffers({ referral: null }, cutPieces(served, dataChunkBytes, buffersPerMessageMax));
        },
      },
      manifests: {
        insert: async ({ manifest }, call) => {
          await loaded;
          const bytes = bufferOf(call, manifest, segmentBytesMax);
          const parsed = parseManifest(bytes);
          if (parsed === undefined) throw new FaultError('malformed', 'That is no manifest.');
          await admission.keepShown(call, bytes, parsed);
          return {};
        },
        get: async ({ id }) => {
          await loaded;
          const bytes = store.manifestBytes(id);
          if (bytes === undefined) throw new FaultError('not-found', 'This tab does not know that object.');
          return new WithBuffers({ manifest: 0 }, [bytes]);
        },
      },
      slices: {
        insert: async (slice, call) => {
          await loaded;
          await admission.keepGiven(slice, call);
          return {};
        },
        create: async ({ slices }, call) => {
          await loaded;
          const kept = await Promise.all(slices.map((slice) => admission.keepGiven(slice, call, true).then(() => true, ignoreFault)));
          return { kept: slices.flatMap((_, i) => (kept[i] === true ? [i] : [])) };
        },
        get: async ({ hash }) => {
          await loaded;
          const pieces = await store.pieces(hash);
          if (pieces === undefined) throw new FaultError('not-found', 'This tab does not hold that.');
          return new WithBuffers({}, cutPieces(pieces, dataChunkBytes, buffersPerMessageMax));
        },
        query: async ({ hashes, kept }) => {
          await loaded;
          const held = hashes.flatMap((hash, i) => ((kept === true ? store.keeps(hash) : store.has(hash)) ? [i] : []));
          return { held, store: ownStore };
        },
      },
      recodings: {
        insert: async ({ recoding, signature }, call) => {
          await loaded;
          const bytes = bufferOf(call, recoding, segmentBytesMax);
          const parsed = await verifyRecoding(platform, { bytes, signature });
          if (parsed === undefined) throw new FaultError('malformed', 'That is no coding, or its author has not signed it.');
          await admission.keepRecoding(call, { bytes, signature }, parsed);
          return {};
        },
        get: async ({ object, k }) => {
          await loaded;
          const signed = store.signedRecoding(object, k);
          if (signed === undefined) throw new FaultError('not-found', 'This tab does not know that coding.');
          return new WithBuffers({ recoding: 0, signature: signed.signature }, [signed.bytes]);
        },
      },
      holdings: {
        query: async (request) => {
          await loaded;
          return holdings.answer(request);
        },
        update: (request, call) => {
          holdings.told(call.from, request);
          return {};
        },
      },
    },

    async start() {
      if (running) return;
      running = true;
      loaded = store.load();
      cancels = [
        context.watch(resourcesContract, 'state', (state) => {
          donating = state.donating;
          mayUpload = !donating || !state.reasons.some(({ code }) => code === 'upload-used');
          store.limit(state.limits.storageMiB * MiB);
        }),
        context.watch(abuseContract, 'denied', ({ entries }) => void admission.deny(new Denied(entries), loaded)),
        locations.watch(),
        neighbours.watch(() => {
          if (!isLoaded) return;
          holdings.viewed();
          repair.viewed();
        }),
      ];
      cancelSweep = clock.after(sweepEveryMs, sweep);
      const begin = () => {
        if (!running || isLoaded) return;
        isLoaded = true;
        holdings.start();
        repair.start();
        announcer.start();
        if (!isStoreNode) handover.start();
        publishSoon();
      };
      const begun = loaded.then(begin);
      begun.catch((error: unknown) => platform.report('bug', 'The store could not be read.', error));
      await atMost(clock, storeReadMsMax, begun);
    },

    stop() {
      running = false;
      isLoaded = false;
      handover.stop();
      announcer.stop();
      repair.stop();
      holdings.stop();
      for (const cancel of cancels) cancel();
      cancels = [];
      cancelUsage?.();
      cancelSweep?.();
      cancelUsage = cancelSweep = undefined;
      puts.clear();
    },
  };
};
