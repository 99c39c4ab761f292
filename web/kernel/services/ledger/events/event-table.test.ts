import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { hexOf } from '../../../../lib/bytes/bytes.ts';
import { encodeWire } from '../../../../lib/encoding/wire-codec.ts';
import type {
  EventBody,
  LedgerEvent,
  SignedEvent,
} from '../../../../protocol/jobs/ledger-event.ts';
import {
  computed,
  hexNumber,
  someActor,
  someEvent,
  someGroup,
  someIdentity,
  someJob,
  someObject,
} from '../../../testing/fake-jobs.ts';
import { EventTable } from './event-table.ts';
import { unpackEvents } from './packed-events.ts';
import { encodeEvent, decodeEvent } from '../../../../protocol/formats/signed-event.ts';

const body: fc.Arbitrary<EventBody> = fc.oneof(
  {
    weight: 6,
    arbitrary: fc
      .record({
        first: fc.nat(2_000_000),
        items: fc.integer({ min: 1, max: 9_000 }),
        fails: fc.boolean(),
        startupMs: fc.option(fc.nat(9_000), { nil: undefined }),
        round: fc.oneof(
          { weight: 3, arbitrary: fc.constant(0) },
          { weight: 1, arbitrary: fc.integer({ min: 1, max: 2 ** 40 }) },
        ),
        record: fc.option(fc.nat().map((n) => hexNumber(n) as never)),
        batch: fc.option(fc.nat(3).map(someEvent), { nil: undefined }),
        result: fc.nat().map(someObject),
        tookMs: fc.oneof(fc.nat(100_000), fc.double({ min: 0, max: 1e9, noNaN: true })),
      })
      .map(({ first, items, fails, batch, startupMs: ms, ...rest }) => ({
        ...computed([first, first + items], {
          failed: fails ? [[first, first + 1]] : [],
          ...(batch !== undefined && { batch }),
          ...rest,
        }),
        ...(ms !== undefined && { phases: [{ kind: 'startup' as const, start: -ms, ms }] }),
      })),
  },
  {
    weight: 1,
    arbitrary: fc
      .nat(9)
      .map((version): EventBody => ({ kind: 'setting', version: version + 1, paused: true })),
  },
  {
    weight: 1,
    arbitrary: fc.constant<EventBody>({
      kind: 'accepted',
      spans: [{ range: [0, 4], event: someEvent(3) }],
    }),
  },
  {
    weight: 1,
    arbitrary: fc.constant<EventBody>({
      kind: 'lent',
      ranges: [[0, 1]],
      round: 0,
      to: someGroup(2),
    }),
  },
);

interface Made {
  readonly event: LedgerEvent;
  readonly signed: SignedEvent;
}

/**
 * Some have their fields in schema order, as this version signs them; others in an arbitrary order.
 */
const made: fc.Arbitrary<Made> = fc
  .record({
    body,
    by: fc.nat(3),
    tab: fc.nat(2),
    n: fc.integer({ min: 1, max: 6 }),
    at: fc.oneof(fc.nat(), fc.double({ min: 0, max: 2e12, noNaN: true })),
    seal: fc.nat(255),
    signature: fc.constantFrom(64, 64, 64, 63),
    schemaOrder: fc.boolean(),
  })
  .map(({ body: each, by, tab, n, at, seal, signature, schemaOrder }) => {
    const identity = someIdentity(by);
    const head = { v: 1, job: someJob, actor: someActor(identity, tab), n, identity, at } as const;
    const event: LedgerEvent = {
      ...head,
      body: schemaOrder && each.kind === 'computed' ? inSchemaOrder(each) : each,
    };
    return {
      event,
      signed: { bytes: encodeEvent(event), signature: new Uint8Array(signature).fill(seal) },
    };
  });

function inSchemaOrder({
  kind,
  batch,
  range,
  failed,
  round,
  record,
  result,
  resultHash,
  tookMs,
}: Extract<EventBody, { kind: 'computed' }>) {
  return {
    kind,
    ...(batch !== undefined && { batch }),
    range,
    failed,
    round,
    record,
    result,
    resultHash,
    tookMs,
  };
}

const tableOf = (events: readonly Made[]) => {
  const table = new EventTable();
  for (const [i, { event, signed }] of events.entries())
    table.add(someEvent(i * 17), event, signed);
  return table;
};
const textOf = ({ bytes, signature }: SignedEvent) => `${hexOf(bytes)} ${hexOf(signature)}`;

describe('the event table', () => {
  it('returns each event exactly as signed, by row, by id, and by author and number', () => {
    fc.assert(
      fc.property(fc.array(made, { maxLength: 40 }), (events) => {
        const table = tableOf(events);
        for (const [row, { event, signed }] of events.entries()) {
          expect(table.rowOf(someEvent(row * 17))).toBe(row);
          expect(table.idAt(row)).toBe(someEvent(row * 17));
          expect(table.eventAt(row)).toEqual(event);
          expect(textOf(table.signedAt(row))).toBe(textOf(signed));
          expect([table.isComputed(row), table.isSetting(row)]).toEqual([
            event.body.kind === 'computed',
            event.body.kind === 'setting',
          ]);
          const same = events.flatMap((other, at) =>
            other.event.actor === event.actor && other.event.n === event.n ? [at] : [],
          );
          expect(table.rowsAt(event.actor, event.n).toSorted((a, b) => a - b)).toEqual(same);
        }
        expect(table.rowOf(someEvent(9_999_999))).toBeUndefined();
      }),
      { numRuns: 60 },
    );
  });

  it('packs any rows so that all unpack exactly as signed', () => {
    fc.assert(
      fc.property(fc.array(made, { maxLength: 40 }), fc.nat(7), (events, skip) => {
        const rows = events.flatMap((_, row) => (row % 8 === skip ? [] : [row]));
        const opened = unpackEvents(someJob, tableOf(events).pack(rows));
        expect(opened?.map(({ signed }) => textOf(signed)).toSorted()).toEqual(
          rows.map((row) => textOf(events[row]!.signed)).toSorted(),
        );
        expect(opened?.map(({ signed, event }) => event ?? decodeEvent(signed))).toEqual(
          opened?.map(({ signed }) => decodeEvent(signed)),
        );
      }),
      { numRuns: 60 },
    );
  });

  it('never throws on tampered packed bytes', () => {
    fc.assert(
      fc.property(
        fc.array(made, { minLength: 1, maxLength: 6 }),
        fc.nat(),
        fc.integer({ min: 1, max: 255 }),
        (events, at, flip) => {
          const chunk = tableOf(events).pack(events.map((_, row) => row));
          chunk[at % chunk.length]! ^= flip;
          expect(() => unpackEvents(someJob, chunk)).not.toThrow();
        },
      ),
      { numRuns: 200 },
    );
    expect(unpackEvents(someJob, new Uint8Array([1, 2, 3]))).toBeUndefined();
  });

  it('stores a computed event in its row alone if its fields are in schema order', () => {
    const event: LedgerEvent = {
      v: 1,
      job: someJob,
      actor: someActor(someIdentity(1)),
      n: 1,
      identity: someIdentity(1),
      at: 7,
      body: computed([0, 4]),
    };
    const { v, ...rest } = event;
    const table = new EventTable();
    table.add(someEvent(1), event, { bytes: encodeEvent(event), signature: new Uint8Array(64) });
    table.add(someEvent(2), event, {
      bytes: encodeWire({ ...rest, v }),
      signature: new Uint8Array(64),
    });
    expect([table.verbatimBytesAt(0), table.verbatimBytesAt(1) > 0]).toEqual([0, true]);
  });
});
