// A fake ledger and result objects for one job over a range, for tests of result readers.
import { hexOf } from '../../../lib/bytes/bytes.ts';
import { objectId, type EventId, type ObjectId } from '../../../lib/ids.ts';
import { pack, unpack } from '../../../lib/bytes/packed-list.ts';
import { encodeResultBlob } from '../../../protocol/formats/result-blob-codec.ts';
import { encodeValue } from '../../../lib/encoding/value-codec.ts';
import type { DecidedSpan } from '../../../protocol/contracts/ledger.ts';
import { acceptedSpansMax } from '../../../protocol/jobs/ledger-event.ts';
import { WithBuffers } from '../../../platform/service.ts';
import {
  someActor,
  someEvent,
  someIdentity,
  hexNumber,
  manifestOf,
} from '../../../kernel/testing/fake-jobs.ts';
import { testBus, testIdentity } from './test-bus.ts';

export class FakeResults {
  readonly accepted: { readonly range: readonly [number, number]; readonly event: EventId }[] = [];
  readonly manifest;
  readonly bus;
  spans: DecidedSpan[] = [];
  /** Objects that are currently unreachable. */
  readonly away = new Set<ObjectId>();
  /** Runs before a result object is returned. */
  beforeBlob: () => void | Promise<void> = () => undefined;
  readonly #objects = new Map<ObjectId, Uint8Array>();
  #objectsMade = 0;

  constructor(items: number) {
    this.manifest = manifestOf(items, { submitter: testIdentity, network: 'test' });
    this.bus = testBus({
      'ledger listDecided': ({ from, max }: { from: number; max: number }) => ({
        spans: this.spans.filter(({ range }) => range[1] > from).slice(0, max),
      }),
      'ledger createEvent': ({
        body,
      }: {
        body: { spans: { range: [number, number]; event: EventId }[] };
      }) => {
        if (body.spans.length > acceptedSpansMax) throw new Error('The event has too many spans.');
        this.accepted.push(...body.spans);
        for (const taken of body.spans)
          for (const span of this.spans)
            if (
              span.event === taken.event &&
              span.range[0] >= taken.range[0] &&
              span.range[1] <= taken.range[1]
            )
              span.accepted = true;
        return { event: someEvent(0), acknowledged: 1 };
      },
      'blocks getManifest': ({ id }: { id: ObjectId }) => {
        const bytes = this.#held(id);
        return {
          manifest: {
            v: 1,
            size: bytes.length,
            name: '',
            type: '',
            expires: 0,
            k: 1,
            n: 1,
            segments: [{ size: bytes.length, hash: hexNumber(1) }],
            holders: [],
          },
        };
      },
      'blocks readSegment': async ({ object }: { object: ObjectId }) => {
        await this.beforeBlob();
        return new WithBuffers({ data: 0 }, [this.#held(object)]);
      },
    });
  }

  object(bytes: Uint8Array): ObjectId {
    const id = objectId(hexNumber(++this.#objectsMade));
    this.#objects.set(id, bytes);
    return id;
  }

  /** A result object over [first, first + values.length). */
  blob(first: number, values: readonly unknown[]): ObjectId {
    return this.object(
      this.bytesOf(
        first,
        values.map((value) => encodeValue(value)),
      ),
    );
  }

  bytesOf(first: number, encoded: readonly Uint8Array[]): Uint8Array {
    return encodeResultBlob({
      first,
      values: unpack(pack(encoded))!,
      tookMs: new Float32Array(encoded.length).fill(5),
      errors: [],
      logs: [],
    });
  }

  decide(
    range: [number, number],
    event: number,
    result: ObjectId,
    outcome: 'ok' | 'failed' = 'ok',
  ): void {
    const identity = someIdentity(7);
    this.spans.push({
      range,
      outcome,
      event: someEvent(event),
      result,
      resultHash: hexOf(new Uint8Array(32)),
      by: identity,
      actor: someActor(identity),
      tookMs: 5,
      accepted: false,
    });
    this.spans.sort((a, b) => a.range[0] - b.range[0]);
  }

  #held(id: ObjectId): Uint8Array {
    const bytes = this.#objects.get(id);
    if (bytes === undefined || this.away.has(id))
      throw new Error('Nobody who is here now knows this object.');
    return bytes;
  }
}
