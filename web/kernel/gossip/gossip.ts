// Exchanges signed records of which the newest wins. Only the signature is trusted, so any tab may
// forward a record. A service supplies the store and chooses the peers (see `disseminator.ts`).
import { parse } from '../../lib/encoding/fast-validate.ts';
import { decodeWire, encodeWire } from '../../lib/encoding/wire-codec.ts';
import type { PeerId } from '../../lib/ids.ts';
import { failure, ignoreFault, success, unwrap, type Outcome } from '../../lib/outcome.ts';
import { contract } from '../../protocol/contract.ts';
import {
  gossipOperations,
  inlinePayloadBytesMax,
  recordsPerMessageMax,
  type KeyVersion,
  type Payload,
  type Topic,
  type Version,
} from '../../protocol/gossip.ts';
import { listOf } from '../../protocol/schemas.ts';
import { Reconciler } from '../../platform/runtime/reconciler.ts';
import { Semaphore } from '../../platform/runtime/semaphore.ts';
import { WithBuffers, type Call, type ScopedBus } from '../../platform/service.ts';

/** A peer whose reply was invalid or stale is not asked for that key again for ten minutes. */
const pullPolicy = { retryMs: 600_000, retryMsMax: 600_000, repeatMs: 0, keysMax: 1_024 };
/** Further announcements are refused meanwhile, and their senders retry. */
const announcedPullsMax = 4;

interface VersionedRecord<R> {
  readonly version: Version;
  readonly record: R;
}

interface RecordStore<R> {
  /** Not needed for records that are only pushed. */
  get?(key: string): Promise<VersionedRecord<R> | undefined> | VersionedRecord<R> | undefined;
  /** Other keys are not pulled when announced, or an avoided peer could simply invent new ones. */
  follows?(key: string): boolean;
  /** Verifies the record, and stores it if it is newer. A FaultError goes to a peer that pushed. */
  accept(record: R, from: PeerId): Promise<void>;
}

export function isNewer(version: Version, than: Version = []): boolean {
  const at = version.findIndex((part, i) => part !== than[i]);
  return at >= 0 && version[at]! > (than[at] ?? -Infinity);
}

export class Gossip<R> {
  readonly #contract;
  readonly #recordsSchema;
  readonly #pulls: Reconciler<string>;
  readonly #announcedPulls = new Semaphore(announcedPullsMax, 0);

  constructor(
    private readonly bus: ScopedBus,
    private readonly topic: Topic<R>,
    private readonly store: RecordStore<R>,
  ) {
    this.#contract = contract({ name: topic.service, operations: gossipOperations, publishes: {} });
    this.#recordsSchema = listOf(topic.record, recordsPerMessageMax);
    this.#pulls = new Reconciler(bus.scope, pullPolicy);
  }

  /** Peers can reach only those that the service's contract offers. */
  readonly handlers = {
    pushGossip: async (payload: Payload, { buffers, from }: Call) => {
      for (const record of unwrap(this.#decode(payload, buffers)))
        await this.store.accept(record, from);
      return {};
    },
    pullGossip: async ({ key, version }: KeyVersion) => {
      const stored = await this.store.get?.(key);
      return toPayload(stored && isNewer(stored.version, version) ? [stored.record] : []);
    },
    announceGossip: async ({ versions }: { versions: KeyVersion[] }, { from }: Call) => {
      for (const { key, version } of versions)
        if (this.store.follows?.(key) && isNewer(version, await this.#versionOf(key)))
          unwrap(await this.#announcedPulls.run(() => this.pull(from, key)));
      return {};
    },
  };

  push(peer: PeerId, entries: readonly { record: R }[]): Promise<Outcome<unknown>> {
    const { body, buffers } = toPayload(entries.map(({ record }) => record));
    return this.bus.ask(this.#contract.pushGossip, body, { peer, buffers });
  }

  /** Like `push`, for large records that the peer may already have. */
  announce(peer: PeerId, entries: readonly KeyVersion[]): Promise<Outcome<unknown>> {
    const versions = entries.map(({ key, version }) => ({ key, version }));
    return this.bus.ask(this.#contract.announceGossip, { versions }, { peer });
  }

  /** Succeeds if the peer has nothing newer, or if its record was adopted. */
  async pull(peer: PeerId, key: string): Promise<Outcome<unknown>> {
    let outcome: Outcome<unknown> = failure('refused', 'The record was not accepted.');
    await this.#pulls.attempt(`${peer} ${key}`, async () => {
      const version = await this.#versionOf(key);
      const reply = await this.bus.ask(this.#contract.pullGossip, { key, version }, { peer });
      const records = reply.ok ? this.#decode(reply.value.body, reply.value.buffers) : success([]);
      if (!records.ok) return false;
      const [record] = records.value;
      if (record !== undefined) {
        await this.store.accept(record, peer).catch(ignoreFault);
        if (!isNewer(await this.#versionOf(key), version)) return false;
      }
      outcome = reply;
      return true;
    });
    return outcome;
  }

  async #versionOf(key: string): Promise<Version> {
    return (await this.store.get?.(key))?.version ?? [];
  }

  #decode({ records }: Payload, buffers: Call['buffers']): Outcome<R[]> {
    const bytes = typeof records === 'number' ? buffers[records] : records;
    if (bytes !== undefined && bytes.length > this.topic.payloadBytesMax)
      return failure('too-large', 'The records are too large.');
    const parsed = parse(this.#recordsSchema, bytes && decodeWire(bytes));
    return parsed.success ? success(parsed.output) : failure('malformed', parsed.message);
  }
}

function toPayload(records: readonly unknown[]): WithBuffers<Payload> {
  const bytes = encodeWire(records);
  return bytes.length <= inlinePayloadBytesMax
    ? new WithBuffers({ records: bytes }, [])
    : new WithBuffers({ records: 0 }, [bytes]);
}
