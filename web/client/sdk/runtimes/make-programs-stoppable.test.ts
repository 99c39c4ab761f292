import { expect, test } from 'vitest';
import {
  stoppableVersion,
  appendStoppableMetadata,
} from '../../../data/values/wasi/stoppable-format.ts';
import type { SharedFileInput } from '../inputs/list-shared-files.ts';
import { withStoppablePrograms, type ProgramRewriter } from './make-programs-stoppable.ts';
import type { JobSpec } from '../../api/types.ts';

const plain = Uint8Array.from([0, 0x61, 0x73, 0x6d, 1, 0, 0, 0]);
/** Imports env.m, a memory that threads share. */
const threaded = Uint8Array.from([...plain, 2, 11, 1, 3, 0x65, 0x6e, 0x76, 1, 0x6d, 2, 3, 1, 2]);
const stoppable = appendStoppableMetadata(plain, {
  version: stoppableVersion,
  globals: [],
  counter: '',
  memory: null,
});
const program = (path: string, data: SharedFileInput['data']): SharedFileInput => ({
  role: 'program',
  path,
  data,
});

async function sent(
  files: readonly SharedFileInput[],
  options: Pick<JobSpec, 'checkpoints' | 'limits'>,
  errors: Readonly<Record<number, string>> = {},
) {
  const messages: string[] = [];
  let rewritten = 0;
  const rewrite: ProgramRewriter = (_program, told) => {
    const error = errors[rewritten++];
    told(0.5);
    return Promise.resolve(
      error === undefined ? { ok: true, program: stoppable } : { ok: false, error },
    );
  };
  const answer = await withStoppablePrograms(files, options, {
    rewrite,
    read: () => Promise.resolve(plain),
    onStatus: (message) => messages.push(message),
    signal: new AbortController().signal,
  });
  return { roles: answer.map(({ role, path }) => `${path} ${role}`), rewritten, messages };
}

test('programs are made stoppable if items may run long, or on request', async () => {
  const two = [
    program('a', plain),
    program('b', new Blob([plain])),
    { role: 'data', path: 'c', data: 'text' } as const,
  ];
  expect(await sent(two, {})).toEqual({
    roles: ['a program', 'b program', 'c data'],
    rewritten: 0,
    messages: [],
  });
  expect(await sent(two, { limits: { itemMs: 3_600_000 }, checkpoints: false })).toMatchObject({
    rewritten: 0,
  });
  const both = { roles: ['a stoppable', 'b stoppable', 'c data'], rewritten: 2 };
  const long = await sent(two, { limits: { itemMs: 3_600_000 } });
  expect(long).toMatchObject(both);
  expect(long.messages[1]).toMatch(/^Preparing a .* 50 %/);
  expect(long.messages.at(-1)).toBe('');
  expect(await sent(two, { checkpoints: true })).toMatchObject(both);
});

test('all programs of a job become stoppable or none does, with a reason', async () => {
  const { roles, messages } = await sent(
    [program('a', plain), program('b', plain)],
    { checkpoints: true },
    { 1: 'uses tail calls.' },
  );
  expect(roles).toEqual(['a program', 'b program']);
  expect(messages.at(-1)).toBe(
    'b uses tail calls. It runs without checkpoints, so an interrupted item restarts on another donor.',
  );
});

test('threaded programs require the stoppable form', async () => {
  expect(await sent([program('a', threaded)], {})).toMatchObject({ roles: ['a stoppable'] });
  await expect(sent([program('a', threaded)], { checkpoints: false })).rejects.toThrow(
    'a is built with threads',
  );
  await expect(sent([program('a', threaded)], {}, { 0: 'uses tail calls.' })).rejects.toThrow(
    'cannot run without checkpoint support',
  );
});

test('a stoppable program is not rewritten, even if it is a stored object', async () => {
  expect(await sent([program('a', stoppable)], { checkpoints: true })).toMatchObject({
    roles: ['a stoppable'],
    rewritten: 0,
  });
  const stored = program('a', {
    object: '0'.repeat(64),
    size: 8,
    name: 'a',
    type: '',
  } as SharedFileInput['data']);
  expect(await sent([stored], { checkpoints: true })).toMatchObject({
    roles: ['a stoppable'],
    rewritten: 1,
  });
});
