// System call layers. Each sees a call before those below it, and may change or refuse it. Their
// state is part of the machine's.
import type { Layer } from '../../web/protocol/jobs/syscall-layer-types.ts';
import {
  errors,
  isErrnoOrBlocked,
  Stopped,
  type SyscallResult,
  type Blocked,
  type Syscall,
  type SyscallHandler,
  type Operation,
} from './syscall-types.ts';
import { absolutePath, isBelow } from './file-system.ts';
import { pathAt, type LayerPlace, type Machine, type Process } from './machine-state.ts';
import { moduleLayer } from './module-layer.ts';
import type { Interceptors } from './interceptor-types.ts';
import type { FileUsage } from './layer-state.ts';

type AnyHost = (call: Syscall) => SyscallResult<Operation>;
type Wrap<L> = (layer: L, next: AnyHost, place: LayerPlace) => AnyHost;

/** Routes a process's calls through the layers that the machine has at the time of each call. */
export function layered(
  machine: Machine,
  process: Process,
  inner: SyscallHandler,
  interceptors: Interceptors = new Map(),
): SyscallHandler {
  let layers: readonly Layer[] = [];
  let outer = inner as AnyHost;
  const wrap = (next: AnyHost, layer: Layer, depth: number): AnyHost => {
    const handle = (wraps[layer.kind] as Wrap<Layer>)(layer, next, {
      machine,
      process,
      interceptors,
      occurrence: occurrenceOf(layers, depth),
      pathOf: (fd) => process.open[fd] && pathAt(process.open[fd], depth),
    });
    return (call) => {
      const result = handle(call);
      if (call.op !== 'open' || isErrnoOrBlocked(result)) return result;
      const file = process.open[(result as Success<'open'>).fd];
      if (file !== undefined && file.path !== call.path)
        (file.aliases ??= layers.map(() => file.path))[depth] = call.path;
      return result;
    };
  };
  return (<Op extends Operation>(call: Syscall<Op>) => {
    if (machine.layers !== layers) {
      layers = machine.layers;
      outer = layers.reduceRight(wrap, inner as AnyHost);
    }
    return outer(call as Syscall);
  }) as SyscallHandler;
}

/**
 * Replaces the layers of a running machine. An open file keeps the names that the remaining layers
 * have given it. A recording covers a whole run, so none starts to be made or replayed now.
 */
export function changeLayers(machine: Machine, requested: readonly Layer[]): void {
  const before = machine.layers;
  const layers = requested.filter(
    ({ kind }) =>
      (kind !== 'record' && kind !== 'replay') || before.some((layer) => layer.kind === kind),
  );
  // Only these kinds rename files.
  const formerDepths = layers.map((layer, depth) =>
    layer.kind === 'map' || layer.kind === 'module'
      ? depthsOf(before, layer)[occurrenceOf(layers, depth)]
      : undefined,
  );
  for (const file of machine.processes.flatMap(({ open }) => open)) {
    if (file?.aliases === undefined) continue;
    file.aliases = layers.map((_, depth) => {
      const former = formerDepths.slice(depth).find((one) => one !== undefined);
      return former === undefined ? file.path : pathAt(file, former);
    });
  }
  machine.layers = layers;
}

const identityOf = (layer: Layer) => `${layer.kind} ${'path' in layer ? layer.path : ''}`;
/** Where `layers` has this layer, however it is configured. */
const depthsOf = (layers: readonly Layer[], layer: Layer): number[] =>
  [...layers.keys()].filter((depth) => identityOf(layers[depth]!) === identityOf(layer));
const occurrenceOf = (layers: readonly Layer[], depth: number): number =>
  depthsOf(layers, layers[depth]!).indexOf(depth);

/** The files that a call is about: by name, or open. */
function pathsOf(call: Syscall, { pathOf }: LayerPlace): string[] {
  if ('path' in call) return 'to' in call ? [call.path, call.to] : [call.path];
  const path = 'fd' in call ? pathOf(call.fd) : undefined;
  return path === undefined ? [] : [path];
}

const writing: ReadonlySet<Operation> = new Set([
  'write',
  'resize',
  'makeFolder',
  'remove',
  'rename',
  'link',
  'symlink',
  'setTimes',
]);
const writes = (call: Syscall) =>
  writing.has(call.op) || (call.op === 'open' && (call.write || call.truncate));
const standardStreams: ReadonlySet<string | undefined> = new Set([
  '/dev/stdin',
  '/dev/stdout',
  '/dev/stderr',
]);
/** Closing, and calls on the standard streams, are never denied. */
const isOwn = (call: Syscall, { open }: Process) =>
  call.op === 'close' || ('fd' in call && call.fd < 3 && standardStreams.has(open[call.fd]?.path));

const wraps: { readonly [Kind in Layer['kind']]: Wrap<Extract<Layer, { readonly kind: Kind }>> } = {
  module: moduleLayer,
  deny: ({ path, only }, next, place) => {
    const denied = absolutePath(path);
    return (call) => {
      // Renaming a folder also renames everything in it.
      const reaches = (one: string) =>
        isBelow(one, denied) || (call.op === 'rename' && isBelow(denied, one));
      const refuses =
        (only === undefined || writes(call)) &&
        !isOwn(call, place.process) &&
        pathsOf(call, place).some(reaches);
      return refuses ? errors.access : next(call);
    };
  },
  map: ({ path, to }, next) => {
    const [from, there] = [absolutePath(path), absolutePath(to)];
    const mapped = (one: string) =>
      isBelow(one, from) ? absolutePath(`${there}/${one.slice(from.length)}`) : one;
    return (call) => {
      if (
        !('path' in call) ||
        !(isBelow(call.path, from) || ('to' in call && isBelow(call.to, from)))
      )
        return next(call);
      return next({
        ...call,
        path: mapped(call.path),
        ...('to' in call && { to: mapped(call.to) }),
      });
    };
  },
  meter: (_, next, place) => {
    // An item has one summary, in which a second meter would count everything twice.
    if (place.occurrence > 0) return next;
    const { used } = place.machine.memory;
    const usedAt = (path: string) => {
      const usage = used.get(path) ?? { opened: 0, read: 0, written: 0 };
      used.set(path, usage);
      return usage;
    };
    return (call) => {
      const result = next(call);
      if (isErrnoOrBlocked(result as object)) return result;
      const [path] = pathsOf(call, place);
      if (path === undefined) return result;
      if (call.op === 'open') usedAt(path).opened++;
      if (call.op === 'read') usedAt(path).read += (result as Success<'read'>).data.length;
      if (call.op === 'write') usedAt(path).written += (result as Success<'write'>).written;
      return result;
    };
  },
  record: (_, next, { machine, process, occurrence }) => {
    if (occurrence > 0) return next;
    const position = machine.processes.indexOf(process);
    return (call) => {
      const result = next(call);
      if (call.op === 'clock')
        (machine.memory.recording[position] ??= []).push((result as Success<'clock'>).now);
      if (call.op === 'random')
        (machine.memory.recording[position] ??= []).push(
          (result as Success<'random'>).data.slice(),
        );
      return result;
    };
  },
  replay: (_, next, { machine, process }) => {
    const position = machine.processes.indexOf(process);
    const { recording, at } = machine.memory.replays!;
    return (call) => {
      if (call.op !== 'clock' && call.op !== 'random') return next(call);
      const recorded = recording[position]?.[(at[position] = (at[position] ?? -1) + 1)];
      const fits =
        call.op === 'clock'
          ? typeof recorded === 'bigint'
          : typeof recorded === 'object' && recorded.length === call.bytes;
      if (recorded === undefined || !fits)
        throw new Stopped(
          'The program diverged from the recording: the program or its input has changed.',
        );
      return typeof recorded === 'bigint' ? { now: recorded } : { data: recorded };
    };
  },
};
type Success<Op extends Operation> = Exclude<SyscallResult<Op>, number | Blocked>;

/** Formats file usage for the item's log, most bytes first. */
export function formatFileUsage(used: ReadonlyMap<string, FileUsage>): string {
  const bytes = (count: number) =>
    `${count.toLocaleString('en')} ${count === 1 ? 'byte' : 'bytes'}`;
  const files = [...used].toSorted(([, a], [, b]) => b.read + b.written - a.read - a.written);
  const descriptions = files.slice(0, filesNamedMax).map(([path, { opened, read, written }]) => {
    const done = [
      read > 0 && `${bytes(read)} read`,
      written > 0 && `${bytes(written)} written`,
    ].filter((part) => part !== false);
    return `${path}: ${done.length > 0 ? done.join(', ') : opened > 0 ? 'opened' : 'nothing'}`;
  });
  const more = files.length - descriptions.length;
  return [...descriptions, ...(more > 0 ? [`and ${more} more`] : [])].join('; ');
}
const filesNamedMax = 20;
