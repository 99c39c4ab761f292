// Handlers for staged objects: those of their author, and those of a member that distributes their
// segments.
import { waitAtMost } from '../../../../lib/async/wait-at-most.ts';
import { joinBuffers } from '../../../../lib/bytes/buffer-list.ts';
import type { ObjectId, PeerId } from '../../../../lib/ids.ts';
import { FaultError, ignoreFault } from '../../../../lib/outcome.ts';
import { segmentBytesMax } from '../../../../protocol/limits.ts';
import { storesForOthers } from '../../../../protocol/contracts/membership.ts';
import { Semaphore } from '../../../../platform/runtime/semaphore.ts';
import type { Call } from '../../../../platform/service.ts';
import { hashAt, slicesOf } from '../coding/recoding.ts';
import type { BlocksComponents, BlocksHandlers } from '../create-components.ts';
import { bufferOf } from '../store/admission.ts';
import { urgencyOf } from '../store/headroom.ts';
import { hasStore } from '../placement-order.ts';

const progressEveryMs = 500;
/** The slices of a segment take four times its size in memory. */
const forwardsAtOnce = 4;
const forwardsQueuedMax = 256;

export function createSeedHandlers(
  components: BlocksComponents,
): Pick<BlocksHandlers, 'pollSeeding' | 'abortSeeding' | 'requestSeededSegment'> {
  const { platform, state, store, seeder, currentHealth } = components;
  return {
    pollSeeding: async ({ id }) => {
      await state.loaded;
      const done = seeder.get(id)?.done;
      if (done !== undefined) await waitAtMost(platform.clock, progressEveryMs, done);
      const { copies } = currentHealth(id, 1, 1);
      if (copies === 0 && !store.hasAllSegments(id))
        throw new FaultError('not-found', 'The data is no longer in the store of this tab.');
      return { copies, progress: seeder.get(id)?.seeding.progress ?? null };
    },
    abortSeeding: async ({ id }) => {
      const running = seeder.get(id);
      running?.seeding.stop();
      if (running !== undefined) await store.dropObjects([id]);
      return {};
    },
    requestSeededSegment: async ({ object, segment }) => {
      await state.loaded;
      // After a reload, readers come before repair has resumed the upload.
      void seeder.seed(object);
      return { distributor: (await seeder.get(object)?.seeding.locate(segment)) ?? null };
    },
  };
}

export function createDistributionHandlers(
  components: BlocksComponents,
): Pick<BlocksHandlers, 'cacheSegment' | 'distributeSegment'> {
  const { platform, self, state, store, members, admission, reader, placer } = components;
  const forwards = new Semaphore(forwardsAtOnce, forwardsQueuedMax);
  const memberOf = (peer: PeerId) => members.members().find((member) => member.peer === peer);

  /** @throws FaultError unless this tab may distribute the segment for the caller */
  const admit = async (object: ObjectId, index: number, { from, identity }: Call) => {
    await state.loaded;
    const own = members.own();
    // The offer also reflects the donor's traffic limits.
    if (own === undefined || !storesForOthers(own))
      throw new FaultError('refused', 'This tab does not transfer data for others.');
    const manifest = store.manifest(object);
    const segment = manifest?.segments[index];
    if (manifest === undefined || segment === undefined)
      throw new FaultError('not-found', 'This tab does not know the segment.');
    if (manifest.by !== identity || memberOf(from) === undefined)
      throw new FaultError('refused', "This tab distributes only its group's own uploads.");
    admission.checkSender(identity);
    admission.checkRetention(manifest, object);
    const { expires, softExpiry, job } = manifest;
    const urgency = urgencyOf(manifest);
    return {
      hash: segment.hash,
      terms: { expires, softExpiry, job, urgency, owner: identity, upload: object },
    };
  };

  return {
    cacheSegment: async ({ object, segment, data }, call) => {
      const { hash } = await admit(object, segment, call);
      const bytes = bufferOf(call, data, segmentBytesMax);
      if ((await placer.hash(bytes)) !== hash)
        throw new FaultError('malformed', 'The segment does not match its hash.');
      await store.cache(hash, [bytes], true);
      // Until the upload is complete, readers get the segment only here.
      await reader.pin(object, segment, [bytes]);
      return {};
    },
    distributeSegment: ({ object, segment, k, slots }, call) =>
      forwards.run(async () => {
        const { hash, terms } = await admit(object, segment, call);
        const chunks = await store.chunks(hash);
        if (chunks === undefined)
          throw new FaultError('not-found', 'This tab no longer has the segment.');
        const { slices, hashes } = await slicesOf(platform, joinBuffers(chunks), k);
        const others = slots.filter(({ peer }) => peer !== self.peer);
        const stragglers = placer.stragglers(others.length, slices[0]!.length);
        const deliver = async ({ peer, index }: (typeof slots)[number]) => {
          const bytes = slices[index];
          if (bytes === undefined) return false;
          const slice = { hash: k === 1 ? hash : hashAt(hashes, index), bytes };
          if (peer === self.peer) {
            const offered = { ...terms, hash: slice.hash, size: bytes.length, data: 0 };
            const admitting = admission.admitSlice(offered, { ...call, buffers: [bytes] });
            return admitting.then(() => true, ignoreFault);
          }
          const to = memberOf(peer);
          if (to === undefined || !hasStore(to)) return false;
          const sending = placer.sendSlice(to, slice, terms);
          return (await stragglers.race(sending)).ok;
        };
        const delivered = await Promise.all(slots.map(deliver));
        return { stored: [...slots.keys()].filter((at) => delivered[at] === true) };
      }),
  };
}
