import { expect, test } from 'vitest';
import { objectId } from '../../../lib/ids.ts';
import { FaultError } from '../../../lib/outcome.ts';
import type { SandboxSpan, SavedStateChunk } from '../../../protocol/sandbox/sandbox-types.ts';
import { ItemStates, type RemoteItemState } from './item-resume-states.ts';

const bytes = (value: number) => Uint8Array.of(value);
const elsewhere = (item: number, step: number, of: number): RemoteItemState => ({
  item,
  step,
  objects: [objectId(String(of).repeat(64))],
  history: '',
});
const silent = () => undefined;
const whole = (index: number, value: number): SavedStateChunk => ({
  index,
  state: bytes(value),
  follows: false,
});
/** An object is one byte: the first digit of its id. Ids that start with 9 are unavailable. */
const fetch = async (object: string) => {
  if (object.startsWith('9')) throw new FaultError('not-found', 'Nobody has it.');
  return bytes(Number(object[0]));
};
const span = (first: number, restored: Uint8Array | undefined): SandboxSpan => ({
  first,
  end: first + 1,
  offset: 0,
  inputs: { kind: 'range' },
  careful: false,
  ...(restored !== undefined && { restored: [restored] }),
});

test('resumes from the furthest available state, then from the next, then from scratch', async () => {
  const states = new ItemStates(
    [elsewhere(4, 300, 9), elsewhere(4, 200, 2), elsewhere(4, 100, 1)],
    fetch,
    () => 0,
    silent,
  );
  for (const [step, state] of [
    [200, 2],
    [100, 1],
  ] as const) {
    const saved = await states.load(4);
    expect(saved).toMatchObject({ item: 4, step, chunks: [bytes(state)] });
    states.begin(span(4, saved!.chunks[0]));
    expect(states.discardAfterFailure(4)).toBe(true);
  }
  expect(await states.load(4)).toBeUndefined();
  states.begin(span(4, undefined));
  expect(states.discardAfterFailure(4), 'now it is the code').toBe(false);
});

test('counts the step as the total compute time, here and on earlier donors', async () => {
  let now = 1_000;
  const states = new ItemStates([elsewhere(0, 60_000, 3)], fetch, () => now, silent);
  states.begin(span(0, (await states.load(0))!.chunks[0]));
  now += 5_000;
  states.save(whole(0, 7));
  expect(states.latest).toMatchObject({ item: 0, step: 65_000, chunks: [bytes(7)] });
  states.save(whole(0, 8));
  expect(states.latest!.step, 'it only grows').toBe(65_001);
  states.done(1);
  expect(states.latest).toBeUndefined();
});

test('starts a separate span for an item with a state', async () => {
  const states = new ItemStates([elsewhere(5, 1, 1), elsewhere(7, 1, 1)], fetch, () => 0, silent);
  expect(states.endFrom(2, 10)).toBe(5);
  await states.load(5);
  expect(states.endFrom(5, 10)).toBe(6);
});

test('appends increments to their full state until one is missed or a new full state arrives', () => {
  const states = new ItemStates([], fetch, () => 0, silent);
  const changed = (index: number, value: number): SavedStateChunk => ({
    ...whole(index, value),
    follows: true,
  });
  states.begin(span(0, undefined));
  states.save(changed(0, 1));
  expect(states.latest, 'it follows nothing').toBeUndefined();
  for (const chunk of [whole(0, 2), changed(0, 3), changed(0, 4)]) states.save(chunk);
  expect(states.latest).toMatchObject({ chunks: [bytes(2), bytes(3), bytes(4)], before: 0 });
  states.missed();
  states.save(changed(0, 5));
  expect(states.latest!.chunks).toHaveLength(3);
  states.save(whole(0, 6));
  expect(states.latest).toMatchObject({ chunks: [bytes(6)], before: 3 });
});
