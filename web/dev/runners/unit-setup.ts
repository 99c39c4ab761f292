// Runs before each file of unit tests.
import { readlinkSync } from 'node:fs';
import { basename, relative } from 'node:path';
import fc from 'fast-check';
import { expect } from 'vitest';
import { canMeasureCpu } from './process-tree.mjs';
import { record } from './step-records.ts';

if (canMeasureCpu) {
  const thread = basename(readlinkSync('/proc/thread-self'));
  record({
    worker: thread,
    task: Number(thread),
    file: relative('.', expect.getState().testPath!),
  });
}

// Property tests try the same cases in every run, so that they cannot fail by chance. The soak tries new ones.
if (process.env['SOAK'] === undefined) fc.configureGlobal({ seed: 1 });

/** The default compares byte by byte, which takes seconds for a megabyte. It still explains a difference. */
const areSameBytes = (a: unknown, b: unknown): true | undefined =>
  (a instanceof Uint8Array &&
    b instanceof Uint8Array &&
    a.constructor === b.constructor &&
    Buffer.compare(a, b) === 0) ||
  undefined;

// Files share their worker, and with it the testers.
const installed = Symbol.for('lull.areSameBytes');
if (!Reflect.has(globalThis, installed)) expect.addEqualityTesters([areSameBytes]);
Reflect.set(globalThis, installed, true);
