// Decides what this store accepts from other peers, by its owner's consent, the deny list, expiry,
// and each identity's share of the quota.
import { hexOf } from '../../../../lib/bytes/bytes.ts';
import { objectId, type IdentityId, type ObjectId, type StoreId } from '../../../../lib/ids.ts';
import { FaultError, unwrap } from '../../../../lib/outcome.ts';
import { forEachConcurrently } from '../../../../lib/async/for-each-concurrently.ts';
import {
  expiryGraceMs,
  jobLifeMsMax,
  manifestsMax,
  segmentBytesMax,
} from '../../../../protocol/limits.ts';
import type { Platform } from '../../../../platform/ports.ts';
import type { RequestOf } from '../../../../protocol/contract.ts';
import type { blocksContract } from '../../../../protocol/contracts/blocks.ts';
import type { ObjectManifest } from '../../../../protocol/objects/object-manifest.ts';
import { jobKey } from '../../../../protocol/objects/retention-record.ts';
import type { Call, Self } from '../../../../platform/service.ts';
import { manifestsBytesMax } from './eviction-order.ts';
import { leafHash } from '../coding/leaf-hash.ts';
import { idOfManifest, parseManifest, type EncodedManifest } from '../coding/manifest-codec.ts';
import { urgencyOf } from './headroom.ts';
import { IncomingUploads } from './incoming-uploads.ts';
import { IdentityShares } from './identity-shares.ts';
import type { NamedManifest, SliceStore } from './slice-store.ts';
import type { Recoding, SignedRecoding } from '../holdings/slot-types.ts';
import type { ObjectOrigin } from './retention-policy.ts';
import type { Blocklist } from './blocklist.ts';

const segmentsCopiedAtOnce = 2;
/** Results are stored for a day after their job expires, and clocks differ. */
const expiryLeewayMs = 3 * expiryGraceMs;
/**
 * The share of the quota that one other identity may fill. It is smaller while the user is not
 * donating, when only the user's own data is stored.
 */
export const shareOfOne = 3 / 4;
const shareOfOneUndonated = 1 / 4;
/**
 * While the user is not donating: the share that all others together may fill with results of the
 * user's own jobs.
 */
const shareOfAllUndonated = 1 / 2;
/** The pseudo-identity charged for everything stored here while the user is not donating. */
const undonatedPayer = 'unasked';

type SliceInsert = RequestOf<typeof blocksContract.storeSlice>;

export type Admission = ReturnType<typeof createAdmission>;

export const bufferOf = (call: Call, index: number, bytesMax: number): Uint8Array => {
  const bytes = call.buffers[index];
  if (bytes === undefined)
    throw new FaultError('malformed', 'The message refers to a missing buffer.');
  if (bytes.length > bytesMax)
    throw new FaultError('too-large', `The buffer exceeds the limit of ${bytesMax} bytes.`);
  return bytes;
};

export interface LocalStore {
  /** This tab's store, if it has one that other peers can see. */
  store(): StoreId | null;
  /** Whether this tab stores data for others. */
  storesData(): boolean;
}

export function createAdmission(
  { clock, digest }: Platform,
  self: Self,
  store: SliceStore,
  blocklist: Blocklist,
  own: LocalStore,
  onOverShare: () => void,
) {
  const incoming = new IncomingUploads(clock, store);
  const sliceShares = new IdentityShares<string>(
    (hash) => store.has(hash) && !store.isEvictable(hash),
    2 * 1024,
  );
  const manifestShares = new IdentityShares<ObjectId>(
    (id) =>
      store.manifestBytes(id) !== undefined && !store.emptied.has(id) && !store.isEvictable(id),
    manifestsBytesMax / manifestsMax,
  );

  /** @throws FaultError if the data is denied or has expired, or would stay too long */
  const checkRetention = (origin: ObjectOrigin, id?: ObjectId) => {
    if (id !== undefined) blocklist.checkNotObsolete(id);
    const { reason } = store.releases.retentionOf(origin, id);
    if (reason === 'denied')
      throw new FaultError('refused', blocklist.denialOf(origin, id)!.message);
    if (reason === 'expired') throw new FaultError('refused', 'The data has already expired.');
    if ((origin.expires ?? 0) > clock.wall() + jobLifeMsMax + expiryLeewayMs)
      throw new FaultError('refused', 'The expiry date of the data is too far in the future.');
  };

  const overShare = (code: 'overloaded' | 'storage', message: string) => {
    onOverShare();
    return new FaultError(code, message);
  };

  /** Runs `write` if the share of `who` has capacity for these bytes. */
  const withinShare = async <K extends string>(
    shares: IdentityShares<K>,
    who: string,
    key: K,
    bytes: number,
    bytesMax: number,
    write: () => Promise<void>,
  ) => {
    if (!shares.hasCapacity(who, bytes, bytesMax))
      throw overShare('overloaded', 'Your share of the storage in this tab is full.');
    // Charged first, so that concurrent writes cannot exceed the limit together. A failed write is
    // refunded at the next recount.
    shares.charge(who, key, bytes);
    await write();
  };

  const withinManifestShare = (
    payer: IdentityId,
    [id, bytes]: NamedManifest,
    write: () => Promise<void>,
  ) => withinShare(manifestShares, payer, id, bytes.length, manifestsBytesMax * shareOfOne, write);

  /** Own and already stored manifests are not charged. */
  const withManifest = (
    { identity }: { readonly identity: IdentityId },
    [id, bytes]: NamedManifest,
    write: () => Promise<void>,
  ) =>
    identity === self.identity || store.facts(id) !== undefined
      ? write()
      : withinManifestShare(identity, [id, bytes], write);

  const admitManifest = async (call: Call, bytes: Uint8Array, manifest: ObjectManifest) => {
    const id = await idOfManifest(digest, bytes);
    checkRetention(manifest, id);
    await withManifest(call, [id, bytes], async () =>
      unwrap(await store.storeManifest(id, bytes, manifest)),
    );
    return id;
  };

  const storeSlice = async (
    {
      hash,
      expires,
      softExpiry,
      size,
      data,
      owner,
      object,
      manifest,
      job,
      upload,
      urgency = 'new',
    }: SliceInsert,
    call: Call,
    isRepair: boolean,
  ): Promise<void> => {
    const parsed = manifest === undefined ? undefined : parseManifest(manifest);
    const consented = call.identity === self.identity || own.storesData();
    if (own.store() === null)
      throw new FaultError('refused', 'This tab has no persistent storage.');
    const origin = parsed ?? (object && store.facts(object)) ?? { job, softExpiry };
    // Evictable data counts against no share, so it must not be a stranger's job in this user's name.
    const tag = origin.job;
    const owners = tag === undefined ? [owner, parsed?.by] : [tag.owner];
    if (!consented && !owners.includes(self.identity))
      throw new FaultError('refused', 'This tab does not store data for others.');
    const named: NamedManifest | undefined =
      manifest === undefined ? undefined : [await idOfManifest(digest, manifest), manifest];
    // A repair sends the manifest last, and names its upload after the object.
    const id = named?.[0] ?? object ?? (upload === undefined ? undefined : objectId(upload));
    checkRetention({ ...origin, expires }, id);
    const bytes = bufferOf(call, data, segmentBytesMax);
    if (bytes.length !== size || (await leafHash(digest, bytes)) !== hash)
      throw new FaultError('malformed', 'The slice does not match its size or hash.');
    if (
      manifest !== undefined &&
      !parsed?.segments.some((segment) => segment.hash === hash || listsSlice(segment.slices, hash))
    )
      throw new FaultError('malformed', 'The manifest does not list the slice.');
    if (named !== undefined) checkRetention(origin, named[0]);
    if (isRepair && named !== undefined) blocklist.checkNotBundled(named[0]);
    const hasManifest = object !== undefined && store.facts(object) !== undefined;
    const options = {
      expires,
      softExpiry,
      job,
      urgency,
      by: owner ?? call.identity,
      transient: parsed?.transient,
      orphan: named === undefined && !hasManifest,
      ...(hasManifest ? { object } : {}),
    };
    const write = async () => unwrap(await store.storeSlice(hash, bytes, options, named));
    const writeWithManifest = () =>
      named === undefined ? write() : withManifest(call, named, write);
    const allowed = store.usage().allowedBytes;
    const writeWithinShare = () =>
      withinShare(
        sliceShares,
        call.identity,
        hash,
        size,
        allowed * (own.storesData() ? shareOfOne : shareOfOneUndonated),
        writeWithManifest,
      );
    if (call.identity === self.identity || store.has(hash)) await writeWithManifest();
    else if (consented) await writeWithinShare();
    else
      await withinShare(
        sliceShares,
        undonatedPayer,
        hash,
        size,
        allowed * shareOfAllUndonated,
        writeWithinShare,
      );
  };

  /** Stores a slice that a member has sent. Unless transient, it is durable when this resolves. */
  const admitSlice = (slice: SliceInsert, call: Call, isRepair = false): Promise<void> => {
    const { upload, hash } = slice;
    const write = () => storeSlice(slice, call, isRepair);
    return upload === undefined
      ? write()
      : incoming.receive(`${call.identity} ${upload}`, hash, write);
  };

  const admitRecoding = (call: Call, signed: SignedRecoding, parsed: Recoding) =>
    withinManifestShare(call.identity, [parsed.object, signed.bytes], async () =>
      unwrap(await store.storeRecoding(signed, parsed)),
    );

  /** Stores a complete object, charged to `payer`. It is durable when this resolves. */
  const admitCopy = async (
    id: ObjectId,
    { manifest, bytes }: EncodedManifest,
    payer: IdentityId,
    read: (segment: number) => Promise<Uint8Array>,
  ) => {
    const { job, expires, segments } = manifest;
    checkRetention(manifest, id);
    const share = store.usage().allowedBytes * shareOfOne;
    if (manifest.size > share)
      throw overShare(
        'storage',
        'The object is larger than the share of this store that one user may fill.',
      );
    const missingBytes = segments.reduce(
      (sum, { hash, size }) => sum + (store.isRetained(hash) ? 0 : size),
      0,
    );
    const isEvictable =
      job !== undefined && store.releases.evictableSince(jobKey(job)) !== undefined;
    const isOverdue = store.releases.overdueSince({ ...manifest, id }) !== undefined;
    const headroom = store.checkHeadroom(
      missingBytes,
      { ...manifest, id },
      isEvictable || isOverdue ? 'repair' : urgencyOf(manifest),
    );
    // It would be the next to be evicted, and must not fail the objects that come with it.
    if (!headroom.ok && (isEvictable || isOverdue)) return;
    if (!headroom.ok && missingBytes > 0) throw overShare('storage', headroom.fault.message);
    await withinManifestShare(payer, [id, bytes], async () =>
      unwrap(await store.storeManifest(id, bytes, manifest)),
    );
    // Segments stay evictable until all have arrived, so that a failed copy blocks no space.
    const options = { expires, object: id, pinned: segments.length > 1 };
    await forEachConcurrently(
      [...segments.entries()],
      segmentsCopiedAtOnce,
      async ([index, { hash }]) => {
        if (store.isRetained(hash)) return;
        const data = await read(index);
        await withinShare(sliceShares, payer, hash, data.length, share, async () =>
          unwrap(await store.storeSlice(hash, data, options)),
        );
      },
    );
    if (!(await store.retain(id)))
      throw new FaultError('storage', 'This store has no room for the whole object.');
  };

  const sweep = () => {
    sliceShares.prune();
    manifestShares.prune();
    blocklist.sweep();
  };

  return {
    deny: blocklist.deny.bind(blocklist),
    ban: blocklist.ban.bind(blocklist),
    dropObsolete: blocklist.dropObsolete.bind(blocklist),
    dropBundled: blocklist.dropBundled.bind(blocklist),
    checkRetention,
    checkSender: blocklist.checkSender.bind(blocklist),
    admitManifest,
    admitSlice,
    admitRecoding,
    admitCopy,
    sweep,
  };
}

/** Whether `hash` is among these concatenated 32-byte hashes. */
function listsSlice(hashes: Uint8Array, hash: string): boolean {
  for (let at = 0; at < hashes.length; at += 32)
    if (hexOf(hashes.subarray(at, at + 32)) === hash) return true;
  return false;
}
