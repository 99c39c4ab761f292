import { expect, test } from 'vitest';
import { findStopMethod } from './stop-test.ts';

test.each([
  ['none', [false, false, false], []],
  ['polls', [false, false, true], [false]],
  ['polls', [true], [true, true, false]],
  ['native', [true], [true, true, true]],
])(
  'the method is %s if the loop stops %j with polls, and %j without',
  async (method, polled, plain) => {
    const stops = async (withPolls: boolean) => (withPolls ? polled : plain).shift()!;
    expect(await findStopMethod(stops)).toBe(method);
    expect([...polled, ...plain]).toEqual([]);
  },
);
