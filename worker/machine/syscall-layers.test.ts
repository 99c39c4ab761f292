import fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Layer } from '../../web/protocol/jobs/syscall-layer-types.ts';
import { parseCommandLine } from '../../web/data/values/wasi/command-line-parser.ts';
import { machineFor } from '../engines/build-command-machine.ts';
import { commandInputOf } from '../engines/command-input.ts';
import { isBelow } from './file-system.ts';
import type { Interceptor } from './interceptor-types.ts';
import { addEntry, newFile } from './machine-state.ts';
import { changeLayers } from './syscall-layers.ts';
import { done, errors } from './syscall-types.ts';
import { buffer, result, Syscalls } from './testing/syscalls.ts';
import { rights } from './wasi-rights.ts';

const folders = ['/a', '/b', '/c'];
const files = folders.flatMap((folder) => [`${folder}/x`, `${folder}/y`]);
const [folder, file] = [fc.constantFrom(...folders), fc.constantFrom(...files)];

const redirect = (name: string, from: string, to: string) =>
  isBelow(name, from) ? to + name.slice(from.length) : name;
/** Does what `map` does, and counts the reads. */
const mapper: Interceptor = (call, next, { options: { from, to }, state }) => {
  if (call.op === 'read') state['reads'] = Number(state['reads'] ?? 0) + 1;
  if (!('path' in call)) return next(call);
  return next({ ...call, path: redirect(call.path, String(from), String(to)) });
};
const interceptors = new Map([['mapper', mapper]]);

const anyDeny = fc
  .tuple(fc.oneof(folder, file), fc.constantFrom(undefined, 'write' as const))
  .map(([path, only]): Layer => ({ kind: 'deny', path, only }));
const route = fc.oneof(fc.tuple(folder, folder), fc.tuple(file, file));
const anyLayers = fc.array(
  fc.oneof(
    anyDeny,
    route.map(([path, to]): Layer => ({ kind: 'map', path, to })),
    route.map(([from, to]): Layer => ({ kind: 'module', path: 'mapper', options: { from, to } })),
    fc.constantFrom<Layer>({ kind: 'meter' }, { kind: 'record' }),
  ),
  { maxLength: 6 },
);

/** The model: a name passes through the layers in order. Undefined if one denies it. */
function follow(layers: readonly Layer[], name: string, writes = false): string | undefined {
  for (const layer of layers) {
    if (layer.kind === 'deny' && isBelow(name, layer.path) && (writes || !layer.only))
      return undefined;
    if (layer.kind === 'map') name = redirect(name, layer.path, layer.to);
    if (layer.kind === 'module')
      name = redirect(name, String(layer.options!['from']), String(layer.options!['to']));
  }
  return name;
}

/** Each file contains its own path. */
function machineWith(layers: readonly Layer[]): Syscalls {
  const sys = new Syscalls({ layers }, interceptors);
  for (const path of files)
    addEntry(sys.machine, path, newFile(sys.machine, new TextEncoder().encode(path)));
  return sys;
}

function open(sys: Syscalls, name: string, { from = 3, writes = false } = {}): number | undefined {
  const requested = BigInt(rights.read | (writes ? rights.write : 0));
  const errno = sys.call('path_open', from, 1, name, 0, requested, 0n, 0, result);
  expect([done, errors.access]).toContain(errno);
  return errno === done ? sys.value : undefined;
}

function read(sys: Syscalls, fd: number | undefined): string | undefined {
  if (fd === undefined) return undefined;
  return sys.call('fd_pread', fd, ...sys.io('....'), 0n, result) === done
    ? sys.bytes.toString('utf8', buffer, buffer + sys.value)
    : undefined;
}

const runs = { numRuns: 200 };

test('in any order of layers, an open file gives what its name leads to', () => {
  fc.assert(
    fc.property(anyLayers, file, fc.boolean(), (layers, name, writes) => {
      const sys = machineWith(layers);
      const fd = open(sys, name, { writes });
      expect(read(sys, fd)).toBe(follow(layers, name, writes));
      if (fd === undefined) return;
      expect(sys.call('fd_write', fd, ...sys.io('z'), result)).toBe(writes ? done : errors.badFile);
      const meter = layers.findIndex(({ kind }) => kind === 'meter');
      const usage = { opened: 1, read: 4, written: Number(writes) };
      expect([...sys.machine.memory.used]).toEqual(
        meter < 0 ? [] : [[follow(layers.slice(0, meter), name), usage]],
      );
    }),
    runs,
  );
});

test('in any order of layers, a name in an open folder leads where its full path does', () => {
  fc.assert(
    fc.property(anyLayers, folder, (layers, name) => {
      const sys = machineWith(layers);
      const from = open(sys, name);
      fc.pre(from !== undefined);
      expect(read(sys, open(sys, 'x', { from }))).toBe(follow(layers, `${name}/x`));
    }),
    runs,
  );
});

test('a deny that is added anywhere, and removed, applies to an open file as to its name', () => {
  fc.assert(
    fc.property(anyLayers, file, anyDeny, fc.nat(6), (layers, name, deny, position) => {
      const sys = machineWith(layers);
      const fd = open(sys, name);
      fc.pre(fd !== undefined);
      for (const changed of [layers.toSpliced(position, 0, deny), layers]) {
        sys.migrate();
        changeLayers(sys.machine, changed);
        expect(read(sys, fd)).toBe(follow(changed, name));
      }
    }),
    runs,
  );
});

test('in any order of layers, "<" and ">" lead where the program would get', async () => {
  await fc.assert(
    fc.asyncProperty(anyLayers, file, fc.boolean(), async (layers, name, writes) => {
      const line = parseCommandLine(`tool ${writes ? '>' : '<'} ${name}`);
      const input = {
        ...(await commandInputOf(line, '')),
        files: new Map(files.map((path) => [path.slice(1), new Uint8Array(1)])),
      };
      const options = { outputMax: 99, filesMax: 2 ** 20, sideBySide: false, layers, interceptors };
      const opened = () => {
        try {
          return machineFor(line, input, [], options).processes[0]!.open[Number(writes)]!.path;
        } catch (error) {
          return String(error);
        }
      };
      expect(opened()).toContain(follow(layers, name, writes) ?? 'is denied by a layer');
    }),
    runs,
  );
});

test('under any maps, renaming a folder neither reveals nor replaces a denied file', () => {
  fc.assert(
    fc.property(anyLayers, folder, fc.boolean(), (layers, name, isTarget) => {
      const maps = layers.filter(({ kind }) => kind === 'map');
      const sys = machineWith([...maps, { kind: 'deny', path: `${follow(maps, name)}/x` }]);
      sys.call('path_create_directory', 3, '/other');
      const [from, to] = isTarget ? ['/other', name] : [name, '/other'];
      expect(sys.call('path_rename', 3, from, 3, to)).toBe(errors.access);
    }),
    runs,
  );
});

test('a file stays open when its map is removed, and is then known by its real path', () => {
  const sys = machineWith([{ kind: 'map', path: '/a', to: '/b' }]);
  const fd = open(sys, '/a/x');
  changeLayers(sys.machine, [{ kind: 'deny', path: '/a' }]);
  expect(read(sys, fd)).toBe('/b/x');
  changeLayers(sys.machine, [{ kind: 'deny', path: '/b' }]);
  expect(read(sys, fd)).toBeUndefined();
});

test('a file on a standard descriptor is denied, and a standard stream is not', () => {
  const sys = machineWith([]);
  sys.call('fd_renumber', open(sys, '/a/x')!, 0);
  changeLayers(sys.machine, [{ kind: 'deny', path: '/' }]);
  expect(read(sys, 0)).toBeUndefined();
  expect(sys.call('fd_write', 1, ...sys.io('z'), result)).toBe(done);
});

test('a layer that occurs twice records once, and a module has a state for each place', () => {
  const module: Layer = { kind: 'module', path: 'mapper', options: { from: '/a', to: '/b' } };
  const sys = machineWith([{ kind: 'record' }, module, { kind: 'record' }, module]);
  sys.call('random_get', buffer, 4);
  read(sys, open(sys, '/c/x'));
  expect(sys.machine.memory.recording[0]).toHaveLength(1);
  expect(sys.machine.memory.moduleStates?.size).toBe(2);
});

test('an item that has begun neither starts to record nor to replay', () => {
  const sys = machineWith([]);
  changeLayers(sys.machine, [{ kind: 'record' }, { kind: 'replay', recording: 'before' }]);
  expect(sys.call('random_get', buffer, 4)).toBe(done);
  expect(sys.machine.memory.recording).toEqual([]);
});
