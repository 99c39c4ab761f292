import { expect, test } from 'vitest';
import { commandError } from './command-line-check.ts';
import { isThreaded, programError, wasiFunctionNames } from './program-check.ts';

const encoder = new TextEncoder();
const text = (value: string) => [value.length, ...encoder.encode(value)];
const section = (id: number, body: readonly number[]) => [id, ...leb(body.length), ...body];
const leb = (value: number): number[] =>
  value < 128 ? [value] : [128 + (value % 128), ...leb(Math.floor(value / 128))];

interface Made {
  readonly version?: readonly number[];
  /** Module, name and the import's descriptor, which defaults to a function of type 0. */
  readonly imports?: readonly (readonly [module: string, name: string, kind?: readonly number[]])[];
  readonly exports?: readonly string[];
}
/** A module with only these imports and exports. */
function made({
  version = [1, 0, 0, 0],
  imports = [],
  exports = ['_start', 'memory'],
}: Made = {}): Uint8Array {
  const imported = imports.flatMap(([module, name, kind = [0, 0]]) => [
    ...text(module),
    ...text(name),
    ...kind,
  ]);
  const exported = exports.flatMap((name) => [...text(name), 0, 0]);
  return Uint8Array.from([
    ...[0, 0x61, 0x73, 0x6d],
    ...version,
    ...section(0, [...text('custom'), 1, 2, 3]),
    ...section(2, [...leb(imports.length), ...imported]),
    ...section(7, [exports.length, ...exported]),
  ]);
}

test('accepts a program that imports all of WASI preview 1 and nothing else', () => {
  expect(programError(made())).toBeUndefined();
  expect(
    programError(
      made({ imports: wasiFunctionNames.map((name) => ['wasi_snapshot_preview1', name]) }),
    ),
  ).toBeUndefined();
});

test('accepts and detects a threaded program', () => {
  const threads = made({
    imports: [
      ['env', 'memory', [2, 3, 1, 10]],
      ['wasi', 'thread-spawn'],
      ['wasi_snapshot_preview1', 'fd_write'],
    ],
  });
  expect([
    isThreaded(threads),
    isThreaded(made()),
    isThreaded(encoder.encode('not a program')),
  ]).toEqual([true, false, false]);
  expect(programError(threads)).toBeUndefined();
});

test.each<readonly [string, Made]>([
  ['needs the network', { imports: [['wasi_snapshot_preview1', 'sock_open']] }],
  ['needs the network', { imports: [['wasix_32v1', 'sock_connect']] }],
  ['older than preview 1', { imports: [['wasi_unstable', 'fd_write']] }],
  ['wasm-bindgen', { imports: [['./tool_bg.js', '__wbindgen_throw']] }],
  ['GOOS=wasip1', { imports: [['gojs', 'runtime.wasmExit']] }],
  ['--use abort=', { imports: [['env', 'abort']] }],
  ['Emscripten', { imports: [['a', 'b']] }],
  ['Emscripten', { imports: [['env', 'emscripten_resize_heap']] }],
  ['imports "rb-js-abi-host.eval-js"', { imports: [['rb-js-abi-host', 'eval-js']] }],
  ['component', { version: [13, 0, 1, 0] }],
  ['library', { exports: ['memory', 'add'] }],
  ['does not export its memory', { exports: ['_start'] }],
])('rejects an unsupported module with a message containing: %s', (reason, module) => {
  expect(programError(made(module))).toContain(reason);
});

test('rejects files that are not modules, or are truncated', () => {
  expect(programError(new Uint8Array(0))).toContain('not a WebAssembly module');
  expect(programError(encoder.encode('\x7FELF and so on'))).toContain('Linux');
  expect(programError(made().slice(0, -3))).toContain('truncated');
});

test('checks the programs and columns of a command line', () => {
  const tree = made();
  expect(commandError('tree {}', { tree })).toBeUndefined();
  expect(commandError('tree {}', { tree: null })).toBeUndefined();
  expect(commandError('tree {} | tree > out/{}', { tree })).toBeUndefined();
  expect(commandError('tree {} > result.txt', { tree })).toBeUndefined();
  expect(commandError('tree {} | sort | tail', { tree })).toBe(
    'The command runs "sort" and "tail", but the only programs provided are: tree.',
  );
  expect(commandError('tree {}; tree', { tree })).toContain('Only "|" joins programs');
  expect(commandError('treee {}', { tree })).toBe(
    'The command runs "treee", but the only programs provided are: tree.',
  );
  expect(commandError('tree {}', {})).toBe('The command runs "tree", but no program was provided.');
  expect(commandError('tree {}', { tree: encoder.encode('#!/bin/sh') })).toMatch(
    /^tree is not a WebAssembly module/,
  );
  expect(commandError('tree {beta}', { tree }, ['alpha', 'beta'])).toBeUndefined();
  expect(commandError('tree | tree > {bta}', { tree }, ['alpha', 'beta'])).toContain(
    '{bta}, but the columns are alpha, beta',
  );
  expect(commandError('tree {bta}', { tree }, ['alpha', 'beta'])).toContain(
    '{bta}, but the columns are alpha, beta',
  );
});
