// Queries the kernel about objects, and returns plain values to the components.
import { isHex64, objectId, type IdentityId, type ObjectId } from '../../lib/ids.ts';
import { blocksContract, objectsDroppedMax } from '../../protocol/contracts/blocks.ts';
import type { ReplyOf } from '../../protocol/contract.ts';
import type { Bus } from '../../platform/service.ts';
import type { ObjectRef } from '../../client/api/types.ts';
import { findDeleter } from '../../platform/requests/find-deleter.ts';
import { unwrap } from '../../lib/outcome.ts';

type Page = ReplyOf<typeof blocksContract.listObjects>;
export type ObjectInfo = Page['objects'][number];

/** A result is stored by the donor that computed it, but belongs to its job's submitter. */
export const ownerOfObject = ({ job, by }: ObjectInfo): IdentityId => job?.owner ?? by;

export interface SliceHealth {
  /** Any k slices restore a segment; k = 1 means full copies. */
  readonly k: number;
  /** The target number of slices. */
  readonly n: number;
  /** Identities known to store a distinct slice. */
  readonly held: number;
  /** How many of those are online. */
  readonly online: number;
}

export type ObjectLookup = Omit<ObjectInfo, 'job' | 'mine'>;

export interface DeletedFile {
  readonly deletedBy: IdentityId;
}

export interface ObjectListing {
  readonly objects: readonly ObjectInfo[];
  /** More objects exist than were requested. */
  readonly more: boolean;
}

/** Every method rejects with a message for the user. */
export interface ObjectSource {
  /** At most `max` of the user's objects, or of those stored for others. */
  list(of: 'mine' | 'kept', max: number, named?: boolean): Promise<ObjectListing>;
  /** Deletes what this browser stores for `owner`, and refuses it while the page is open. */
  dropAllOf(owner: string): Promise<void>;
  /** Looks up any object in the network by its id. */
  look(id: string): Promise<ObjectLookup | DeletedFile>;
  /** The reference that the SDK accepts for the object. */
  reference(id: string): Promise<ObjectRef>;
  /** The object's first bytes, at least one segment's worth. */
  head(
    id: string,
  ): Promise<{ readonly bytes: Uint8Array; readonly size: number; readonly name: string }>;
}

/** Objects per request. The page can render between requests. */
const pageSize = 500;
const lookupTimeoutMs = 20_000;
/**
 * How many named objects that this group cannot read are looked up in neighbouring groups per poll.
 */
const remoteLookupsMax = 8;
const yieldToPage = () => new Promise<void>((resolve) => setTimeout(resolve));

/** `bus` is a getter, because the kernel restarts when this tab takes over the profile's store. */
export function objectSource(bus: () => Bus): ObjectSource {
  const healthOf = (id: ObjectId) =>
    bus().ask(blocksContract.getHealth, { id, remote: true }, { timeoutMs: lookupTimeoutMs });
  /** Replaces the health of unreadable objects with what a neighbouring group reports. */
  const withRemoteHealth = async (
    objects: readonly ObjectInfo[],
  ): Promise<readonly ObjectInfo[]> => {
    const unreadable = objects.filter(({ k, online }) => online < k).slice(0, remoteLookupsMax);
    const found = new Map<string, Partial<ObjectInfo>>();
    const lookUp = async ({ id }: ObjectInfo) => {
      const held = await healthOf(id);
      if (!held.ok) return;
      const { copies: _, ...health } = held.value.body;
      found.set(id, health);
    };
    await Promise.all(unreadable.map(lookUp));
    return objects.map((object) => ({ ...object, ...found.get(object.id) }));
  };
  const manifestOf = async (text: string) => {
    if (!isHex64(text)) throw new Error('Invalid object reference: expected 64 hex digits.');
    const id = objectId(text);
    const found = await bus().ask(
      blocksContract.getManifest,
      { id },
      { timeoutMs: lookupTimeoutMs },
    );
    return { id, manifest: unwrap(found).body.manifest };
  };
  const describe = async (text: string): Promise<ObjectLookup> => {
    const { id, manifest } = await manifestOf(text);
    const held = await healthOf(id);
    const { name, type, size, expires, softExpiry, by } = manifest;
    const { copies: _, ...health } = unwrap(held).body;
    return { id, name, type, size, expires, softExpiry, by, ...health };
  };
  const source: ObjectSource = {
    async list(of, max, named = false) {
      const objects: ObjectInfo[] = [];
      let next: Page['next'] = null;
      do {
        if (next !== null) await yieldToPage();
        const reply = await bus().ask(blocksContract.listObjects, {
          of,
          named,
          max: Math.min(pageSize, max - objects.length),
          ...(next !== null && { after: next }),
        });
        const page: Page = unwrap(reply).body;
        objects.push(...page.objects);
        next = page.next;
      } while (next !== null && objects.length < max);
      return { objects: named ? await withRemoteHealth(objects) : objects, more: next !== null };
    },
    async dropAllOf(owner) {
      const { objects } = await source.list('kept', Infinity);
      const ids = objects.flatMap((object) => (ownerOfObject(object) === owner ? [object.id] : []));
      for (let at = 0; at < ids.length; at += objectsDroppedMax)
        unwrap(
          await bus().ask(blocksContract.banObjects, {
            ids: ids.slice(at, at + objectsDroppedMax),
          }),
        );
    },
    async reference(text) {
      const { id, manifest } = await manifestOf(text);
      return { object: id, size: manifest.size, name: manifest.name, type: manifest.type };
    },
    async head(text) {
      const { id, manifest } = await manifestOf(text);
      const first = await bus().ask(
        blocksContract.readSegment,
        { object: id, segment: 0 },
        { timeoutMs: lookupTimeoutMs },
      );
      const { body, buffers } = unwrap(first);
      return {
        bytes: buffers[body.data] ?? new Uint8Array(0),
        size: manifest.size,
        name: manifest.name,
      };
    },
    async look(text) {
      const [found] = await Promise.allSettled([describe(text)]);
      const object = found.status === 'fulfilled' ? found.value : undefined;
      // A tab may keep the manifest of a deleted file.
      if (object !== undefined && object.online >= object.k) return object;
      const deletedBy = isHex64(text) && (await findDeleter(bus(), objectId(text), object?.by));
      if (deletedBy) return { deletedBy };
      if (found.status === 'rejected') throw found.reason;
      return found.value;
    },
  };
  return source;
}
