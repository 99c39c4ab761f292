// Tests the page's side of the erasure coder against the Worker's, with buffers transferred as
// between threads.
import type { Remote } from 'comlink';
import { expect, test } from 'vitest';
import type { Codec } from '../../../worker/codec/codec-worker.ts';
import { ErasureCoder, type CodingTask } from '../../../worker/codec/erasure-coder.ts';
import { coderContract } from '../../kernel/testing/coder-contract.ts';
import { vitestSuite } from '../../kernel/testing/vitest-suite.ts';
import { FaultError } from '../../lib/outcome.ts';
import { workerCoder } from './worker-erasure-coder.ts';

/**
 * A codec Worker in this thread. Buffers are transferred in both directions, and so detached at the
 * sender.
 */
function codecThread() {
  const erasure = new ErasureCoder();
  const seen: ArrayBuffer[] = [];
  let failing = false;
  const codec = {
    codeSlices: (task: CodingTask) => {
      const arrived = structuredClone(task, { transfer: [task.slices] });
      if (failing) {
        failing = false;
        return Promise.reject(new RangeError('out of memory'));
      }
      const answer = erasure.code(arrived);
      return Promise.resolve(
        structuredClone(answer, { transfer: [answer.made, answer.slices] }),
      ).then((moved) => {
        seen.push(moved.slices);
        return moved;
      });
    },
  } as unknown as Remote<Codec>;
  return { seen, fail: () => (failing = true), coder: workerCoder((run) => run(codec)) };
}

coderContract(vitestSuite('over a Worker'), () => codecThread().coder);

test('a call reuses the buffer of the previous one', async () => {
  const { coder, seen } = codecThread();
  const first = await coder.encode(new Uint8Array(100_000).fill(1), 4, 6);
  const second = await coder.encode(new Uint8Array(99_999).fill(2), 4, 6);
  expect(seen.map(({ byteLength }) => byteLength)).toEqual([0, 100_096]);
  // The tail of the shorter segment is zeros, not what the longer one left there.
  expect(second[3]!.subarray(-97).every((byte) => byte === 0)).toBe(true);
  const parity = await coder.recover(
    new Map([0, 1, 2, 3].map((index) => [index, second[index]!])),
    4,
    6,
    [4, 5],
  );
  expect(parity).toEqual(second.slice(4));
  expect(first[4]![0]).toBe(0);
});

test('a Worker failure is a fault, and the next call works without the lost buffer', async () => {
  const { coder, fail } = codecThread();
  await coder.encode(new Uint8Array(100_000), 4, 6);
  fail();
  await expect(coder.encode(new Uint8Array(100_000), 4, 6)).rejects.toThrow(FaultError);
  expect((await coder.encode(new Uint8Array(100_000).fill(1), 4, 6)).length).toBe(6);
});
