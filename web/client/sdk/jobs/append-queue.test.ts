import { describe, expect, it } from 'vitest';
import type { EventId } from '../../../lib/ids.ts';
import type { EventBody } from '../../../protocol/jobs/ledger-event.ts';
import type { JobInput } from '../../../protocol/jobs/job-manifest.ts';
import { someEvent, someJob } from '../../../kernel/testing/fake-jobs.ts';
import { AppendQueue } from './append-queue.ts';
import { LullError } from '../errors.ts';
import { testBus } from '../testing/test-bus.ts';
import type { Inputs, ObjectRef } from '../../api/types.ts';

const inputOf = (items: number): JobInput => ({ kind: 'range', items, offset: 0 });
const upTo = (items: number): Inputs => ({ range: [0, items] });
const manifestItems = 10;

/** A fake ledger whose chain a test can switch to another branch, as a concurrent append would. */
class World {
  chain: { event: EventId; input: JobInput }[] = [];
  open = true;
  tooLate = 0;
  queued = 0;
  uploads = 0;
  /** Runs before each event is written. */
  before: () => void = () => undefined;
  #events = 0;
  readonly appends: AppendQueue;

  constructor() {
    const bus = testBus({
      'ledger getFold': () => ({ open: this.open, tail: this.#tail(), items: this.items }),
      'ledger listEffectiveAppends': ({ batches }: { batches: EventId[] }) => ({
        counting: batches.filter((batch) => this.chain.some(({ event }) => event === batch)),
      }),
      'ledger createEvent': ({ body }: { body: Extract<EventBody, { kind: 'setting' }> }) => {
        this.before();
        if (body.append !== undefined) {
          if (!this.open || body.append.after !== this.#tail())
            throw new Error('More input has come meanwhile.');
          if (body.append.first !== this.items)
            throw new Error('The input does not begin where the one before it ends.');
          return { event: this.add(body.append.input), acknowledged: 1 };
        }
        if (body.close!.after !== this.#tail()) throw new Error('More input has come meanwhile.');
        this.open = false;
        return { event: someEvent(999), acknowledged: 1 };
      },
      'scheduler queueFirstParts': () => {
        this.queued++;
        return { parts: 1 };
      },
    });
    const refusing: typeof bus = {
      ...bus,
      ask: (async (...all: Parameters<typeof bus.ask>) => {
        const outcome = await bus.ask(...all);
        return outcome.ok ? outcome : { ok: false, fault: { ...outcome.fault, code: 'refused' } };
      }) as typeof bus.ask,
    };
    this.appends = new AppendQueue(
      () => refusing,
      () => someJob,
      async (inputs) => {
        this.uploads++;
        if ('lines' in inputs) throw new Error('no room');
        const items = 'range' in inputs ? inputs.range[1] : (inputs as { items: unknown[] }).items;
        if (typeof items !== 'number' && items.includes('bad'))
          throw new LullError('bad-input', 'That item cannot be sent.');
        return { input: inputOf(typeof items === 'number' ? items : items.length), copies: 1 };
      },
      () => void this.tooLate++,
      () => undefined,
    );
  }

  get items(): number {
    return this.chain.reduce((sum, { input }) => sum + input.items, manifestItems);
  }

  get sizes(): number[] {
    return this.chain.map(({ input }) => input.items);
  }

  add(input: JobInput): EventId {
    const event = someEvent(++this.#events);
    this.chain.push({ event, input });
    return event;
  }

  #tail(): EventId | null {
    return this.chain.at(-1)?.event ?? null;
  }
}

describe('appends', () => {
  it('follow concurrent appends of other tabs', async () => {
    const world = new World();
    let others = 2;
    world.before = () => {
      if (others-- > 0) world.add(inputOf(100));
    };
    await world.appends.append(upTo(3));
    expect(world.sizes).toEqual([100, 100, 3]);
    expect(world.queued).toBe(1);
  });

  it('are repeated once, in order and without a new upload, when another tab displaces them', async () => {
    const world = new World();
    for (const items of [1, 2, 3]) await world.appends.append(upTo(items));
    await world.appends.check(true);
    expect(world.sizes).toEqual([1, 2, 3]);
    // Another tab's append after the first one wins, which displaces the second and the third.
    const [first] = world.chain;
    world.chain = [first!];
    world.add(inputOf(50));
    await Promise.all([world.appends.check(true), world.appends.check(true)]);
    expect(world.sizes).toEqual([1, 50, 2, 3]);
    await world.appends.check(true);
    expect(world.sizes).toEqual([1, 50, 2, 3]);
  });

  it('keep their order when one is displaced before the next is appended', async () => {
    const world = new World();
    await world.appends.append(upTo(1));
    world.chain = [];
    world.add(inputOf(50));
    await world.appends.append(upTo(2));
    expect(world.sizes).toEqual([50, 1, 2]);
  });

  it('are refused by a closed job, and reported as too late when a close displaces them', async () => {
    const world = new World();
    await world.appends.append(upTo(1));
    world.chain = [];
    world.add(inputOf(50));
    world.open = false;
    await world.appends.check(false);
    expect([world.tooLate, world.sizes]).toEqual([1, [50]]);
    await world.appends.check(false);
    expect(world.tooLate).toBe(1);
    await expect(world.appends.append(upTo(1))).rejects.toMatchObject({
      code: 'job-ended',
      message: 'The job is closed.',
    });
  });

  it('close the job again when a concurrent append displaces the close', async () => {
    const world = new World();
    await world.appends.close();
    world.open = true;
    world.add(inputOf(5));
    await world.appends.check(true);
    expect([world.open, world.sizes]).toEqual([false, [5]]);
  });

  it('continue after one fails to upload', async () => {
    const world = new World();
    const failing = world.appends.append({ lines: {} as ObjectRef });
    const next = world.appends.append(upTo(2));
    await expect(failing).rejects.toThrow('no room');
    await next;
    expect(world.sizes).toEqual([2]);
  });

  it('are batched, each resolving with its own index, and an unsendable one fails alone', async () => {
    const world = new World();
    const { appends } = world;
    const lists = Array.from({ length: 1_000 }, (_, i) => ({ items: [i, i] }));
    const firsts = await Promise.all(lists.map((list) => appends.append(list)));
    expect(firsts).toEqual(lists.map((_, i) => manifestItems + 2 * i));
    expect(world.sizes).toEqual([2_000]);
    const mixed = await Promise.allSettled(
      [{ items: ['a'] }, { items: ['bad'] }, { items: ['b'] }].map((list) => appends.append(list)),
    );
    expect(mixed.map(({ status }) => status)).toEqual(['fulfilled', 'rejected', 'fulfilled']);
    expect(world.items).toBe(manifestItems + 2_002);
  });

  it('are not batched ahead of an earlier close', async () => {
    const world = new World();
    const { appends } = world;
    const first = appends.append({ items: ['a'] });
    const closed = appends.close();
    await expect(appends.append({ items: ['b'] })).rejects.toMatchObject({ code: 'job-ended' });
    await Promise.all([first, closed]);
    expect(world.sizes).toEqual([1]);
  });

  it('report a refusal that is not caused by a race', async () => {
    const world = new World();
    world.before = () => {
      throw new Error('A job takes input at most 2000 times; append more of it at once.');
    };
    await expect(world.appends.append(upTo(1))).rejects.toThrow('append more of it at once');
  });
});
