import { expect, test } from 'vitest';
import {
  readBytesMax,
  pendingRequestsMax,
  type WorkerRequest,
} from '../../web/protocol/sandbox/frame-messages.ts';
import type { FileLike } from '../../web/lib/encoding/file-values.ts';
import { PageRequests } from './page-requests.ts';

const bytesOf = (file: FileLike) => file.arrayBuffer();

test('reads a large file in chunks, within the limit of the relay, and joins them in order', async () => {
  const chunks = pendingRequestsMax + 3;
  const size = chunks * readBytesMax - 5;
  const open: Extract<WorkerRequest, { t: 'ask' }>[] = [];
  let mostOpen = 0;
  const questions = new PageRequests(
    (question) => {
      if (question.t === 'ask') open.push(question);
      mostOpen = Math.max(mostOpen, open.length);
    },
    bytesOf,
    () => 0,
  );
  const reading = questions.read(0, 0, size);
  let answered = 0;
  while (answered < chunks) {
    // The last one first: responses may arrive in any order.
    const { id, range } = open.pop()!;
    expect(range.end - range.from).toBeLessThanOrEqual(readBytesMax);
    const bytes = new Uint8Array(range.end - range.from).fill(range.from / readBytesMax);
    questions.onResponse({ t: 'answer', id, file: new Blob([bytes]), message: '' });
    answered++;
    await Promise.resolve();
    await Promise.resolve();
  }
  const whole = await reading;
  expect(mostOpen).toBe(pendingRequestsMax);
  expect(whole.length).toBe(size);
  expect(Array.from({ length: chunks }, (_, i) => whole[i * readBytesMax])).toEqual(
    Array.from({ length: chunks }, (_, i) => i),
  );
});

test('a failed read throws the message from the page', async () => {
  const questions: PageRequests = new PageRequests(
    ({ id }) =>
      queueMicrotask(() => questions.onResponse({ t: 'answer', id, message: 'Nobody has it.' })),
    bytesOf,
    () => 0,
  );
  await expect(questions.read(0, 0, 10)).rejects.toThrow('Nobody has it.');
});
