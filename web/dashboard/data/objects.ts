// Queries the kernel about objects, and returns plain values to the components.
import { isHex64, objectId, type ObjectId } from '../../kernel/lib/ids.ts';
import { blocksContract } from '../../kernel/protocol/contracts/blocks.ts';
import type { ReplyOf, RequestOf } from '../../kernel/protocol/contract.ts';
import type { Bus } from '../../kernel/service.ts';
import type { ObjectRef } from '../../sdk/types.ts';
import type { Health } from './health.ts';

type Page = ReplyOf<typeof blocksContract, 'objects', 'query'>;
export type ObjectInfo = Page['objects'][number];

export interface Seen extends Health {
  readonly id: string;
  readonly name: string;
  readonly type: string;
  readonly size: number;
  readonly expires: number;
  readonly by: string;
  readonly lossEstimate: number;
  readonly heldHereBytes: number;
  readonly repairing: boolean;
}

export interface Listed {
  readonly objects: readonly ObjectInfo[];
  /** More objects exist than were requested. */
  readonly more: boolean;
}

/** Every method rejects with a message for the user. */
export interface ObjectSource {
  /** At most `max` of the user's objects, or of those stored for others. */
  list(of: 'mine' | 'kept', max: number, named?: boolean): Promise<Listed>;
  /** Looks up any object in the network by its id. */
  look(id: string): Promise<Seen>;
  /** The reference that the SDK accepts for the object. */
  reference(id: string): Promise<ObjectRef>;
  /** The object's first bytes, at least one segment's worth. */
  head(id: string): Promise<{ readonly bytes: Uint8Array; readonly size: number; readonly name: string }>;
}

/** Objects per request. The page can render between requests. */
const perAsk = 500;
const lookTimeoutMs = 20_000;
/** How many named objects that this group cannot read are looked up in neighbouring groups per poll. */
const abroadMax = 8;
const breath = () => new Promise<void>((resolve) => setTimeout(resolve));

/** `bus` is a getter, because the kernel restarts when this tab takes over the profile's store. */
export function objectSource(bus: () => Bus): ObjectSource {
  const pageOf = async (request: RequestOf<typeof blocksContract, 'objects', 'query'>): Promise<Page> => {
    const answer = await bus().ask(blocksContract, 'objects', 'query', request);
    if (!answer.ok) throw new Error(answer.fault.message);
    return answer.value.body;
  };
  const healthOf = (id: ObjectId) => bus().ask(blocksContract, 'objects', 'lookup', { id, abroad: true }, { timeoutMs: lookTimeoutMs });
  /** Replaces the health of unreadable objects with what a neighbouring group reports. */
  const withAbroad = async (objects: readonly ObjectInfo[]): Promise<readonly ObjectInfo[]> => {
    const asked = objects.filter(({ k, online }) => online < k).slice(0, abroadMax);
    const found = new Map<string, Partial<ObjectInfo>>();
    const ask = async ({ id }: ObjectInfo) => {
      const held = await healthOf(id);
      if (!held.ok) return;
      const { copies: _, ...health } = held.value.body;
      found.set(id, health);
    };
    await Promise.all(asked.map(ask));
    return objects.map((object) => ({ ...object, ...found.get(object.id) }));
  };
  const manifestOf = async (text: string) => {
    if (!isHex64(text)) throw new Error('Invalid object reference: expected 64 hex digits.');
    const id = objectId(text);
    const found = await bus().ask(blocksContract, 'objects', 'get', { id }, { timeoutMs: lookTimeoutMs });
    if (!found.ok) throw new Error(found.fault.message);
    return { id, manifest: found.value.body.manifest };
  };
  return {
    async list(of, max, named = false) {
      const objects: ObjectInfo[] = [];
      let next: Page['next'] = null;
      do {
        if (next !== null) await breath();
        const page = await pageOf({ of, named, max: Math.min(perAsk, max - objects.length), ...(next !== null && { after: next }) });
        objects.push(...page.objects);
        next = page.next;
      } while (next !== null && objects.length < max);
      return { objects: named ? await withAbroad(objects) : objects, more: next !== null };
    },
    async reference(text) {
      const { id, manifest } = await manifestOf(text);
      return { object: id, size: manifest.size, name: manifest.name, type: manifest.type };
    },
    async head(text) {
      const { id, manifest } = await manifestOf(text);
      const first = await bus().ask(blocksContract, 'segments', 'get', { object: id, segment: 0 }, { timeoutMs: lookTimeoutMs });
      if (!first.ok) throw new Error(first.fault.message);
      const { body, buffers } = first.value;
      return { bytes: buffers[body.data] ?? new Uint8Array(0), size: manifest.size, name: manifest.name };
    },
    async look(text) {
      const { id, manifest } = await manifestOf(text);
      const held = await healthOf(id);
      if (!held.ok) throw new Error(held.fault.message);
      const { name, type, size, expires, by } = manifest;
      const { copies: _, ...health } = held.value.body;
      return { id, name, type, size, expires, by, ...health };
    },
  };
}
