// System call layers. Each sees a call before those below it, and may change or refuse it. Their state is part of the machine's.
import { decodeValue, encodeValue } from '../../web/kernel/lib/value-codec.ts';
import type { Layer } from '../../web/kernel/lib/layer.ts';
import { errors, isOver, Stopped, type Answer, type Blocked, type Call, type Host, type Operation } from './calls.ts';
import { fromRoot, isBelow } from './files.ts';
import type { Machine, Process } from './machine.ts';
import { moduleLayer, type Interceptors } from './module-layer.ts';

export interface Used {
  opened: number;
  read: number;
  written: number;
}
/** The clock readings and random bytes of each program, in order, by its position in the command line. */
export type Recording = (bigint | Uint8Array)[][];

/** The state of all of a machine's layers. */
export interface LayerMemory {
  readonly used: Map<string, Used>;
  readonly recording: Recording;
  /** The recording being replayed, and each program's position in it. */
  readonly replays: { readonly recording: Recording; readonly at: number[] } | undefined;
  /** The encoded state of each layer module. Absent until one has any, so that other jobs' snapshots stay as they were. */
  moduleStates?: Map<string, Uint8Array>;
}
export const noMemory = (replayed?: Uint8Array): LayerMemory => ({
  used: new Map(),
  recording: [],
  replays: replayed && { recording: decodeValue(replayed) as Recording, at: [] },
});
export const encodeRecording = (recording: Recording): Uint8Array<ArrayBuffer> => encodeValue(recording);

type AnyHost = (call: Call) => Answer<Operation>;
type Wrap<L> = (layer: L, next: AnyHost, machine: Machine, process: Process, interceptors: Interceptors) => AnyHost;

/** Routes a process's calls through the layers that the machine has at the time of each call. */
export function layered(machine: Machine, process: Process, inner: Host, interceptors: Interceptors = new Map()): Host {
  let layers: readonly Layer[] = [];
  let outer = inner as AnyHost;
  return (<Op extends Operation>(call: Call<Op>) => {
    if (machine.layers !== layers) {
      layers = machine.layers;
      outer = layers.reduceRight(
        (next, layer) => (wraps[layer.kind] as Wrap<Layer>)(layer, next, machine, process, interceptors),
        inner as AnyHost,
      );
    }
    return outer(call as Call);
  }) as Host;
}

/** The files that a call is about: by name, or open. */
function pathsOf(call: Call, { open }: Process): string[] {
  if ('path' in call) return 'to' in call ? [call.path, call.to] : [call.path];
  const path = 'fd' in call ? open[call.fd]?.path : undefined;
  return path === undefined ? [] : [path];
}

const writing: ReadonlySet<Operation> = new Set(['write', 'resize', 'makeFolder', 'remove', 'rename', 'link', 'symlink', 'setTimes']);
const writes = (call: Call) => writing.has(call.op) || (call.op === 'open' && (call.write || call.truncate));
/** Closing, and calls on the standard streams, are never denied. */
const isOwn = (call: Call) => call.op === 'close' || ('fd' in call && call.fd < 3);

const wraps: { readonly [Kind in Layer['kind']]: Wrap<Extract<Layer, { readonly kind: Kind }>> } = {
  module: moduleLayer,
  deny: ({ path, only }, next, _, process) => {
    const denied = fromRoot(path);
    return (call) => {
      const refuses = (only === undefined || writes(call)) && !isOwn(call) && pathsOf(call, process).some((one) => isBelow(one, denied));
      return refuses ? errors.access : next(call);
    };
  },
  map: ({ path, to }, next) => {
    const [from, there] = [fromRoot(path), fromRoot(to)];
    const mapped = (one: string) => (isBelow(one, from) ? fromRoot(`${there}/${one.slice(from.length)}`) : one);
    return (call) => {
      if (!('path' in call) || !(isBelow(call.path, from) || ('to' in call && isBelow(call.to, from)))) return next(call);
      return next({ ...call, path: mapped(call.path), ...('to' in call && { to: mapped(call.to) }) });
    };
  },
  meter: (_, next, { memory: { used } }, process) => {
    const usedAt = (path: string) => {
      const known = used.get(path) ?? { opened: 0, read: 0, written: 0 };
      used.set(path, known);
      return known;
    };
    return (call) => {
      const answer = next(call);
      if (isOver(answer as object)) return answer;
      const [path] = call.op === 'open' ? [process.open[(answer as Heard<'open'>).fd]!.path] : pathsOf(call, process);
      if (path === undefined) return answer;
      if (call.op === 'open') usedAt(path).opened++;
      if (call.op === 'read') usedAt(path).read += (answer as Heard<'read'>).data.length;
      if (call.op === 'write') usedAt(path).written += (answer as Heard<'write'>).written;
      return answer;
    };
  },
  record: (_, next, machine, process) => {
    const place = machine.processes.indexOf(process);
    return (call) => {
      const answer = next(call);
      if (call.op === 'clock') (machine.memory.recording[place] ??= []).push((answer as Heard<'clock'>).now);
      if (call.op === 'random') (machine.memory.recording[place] ??= []).push((answer as Heard<'random'>).data.slice());
      return answer;
    };
  },
  replay: (_, next, { memory: { replays }, processes }, process) => {
    const place = processes.indexOf(process);
    const { recording, at } = replays!;
    return (call) => {
      if (call.op !== 'clock' && call.op !== 'random') return next(call);
      const heard = recording[place]?.[(at[place] = (at[place] ?? -1) + 1)];
      const fits = call.op === 'clock' ? typeof heard === 'bigint' : typeof heard === 'object' && heard.length === call.bytes;
      if (heard === undefined || !fits)
        throw new Stopped('The program does not do what it did when it was recorded: it is another one, or has other input.');
      return typeof heard === 'bigint' ? { now: heard } : { data: heard };
    };
  },
};
type Heard<Op extends Operation> = Exclude<Answer<Op>, number | Blocked>;

/** Formats file usage for the item's log, most bytes first. */
export function usedInWords(used: ReadonlyMap<string, Used>): string {
  const bytes = (count: number) => `${count.toLocaleString('en')} ${count === 1 ? 'byte' : 'bytes'}`;
  const files = [...used].toSorted(([, a], [, b]) => b.read + b.written - a.read - a.written);
  const words = files.slice(0, filesNamedMax).map(([path, { opened, read, written }]) => {
    const done = [read > 0 && `${bytes(read)} read`, written > 0 && `${bytes(written)} written`].filter((part) => part !== false);
    return `${path}: ${done.length > 0 ? done.join(', ') : opened > 0 ? 'opened' : 'nothing'}`;
  });
  const more = files.length - words.length;
  return [...words, ...(more > 0 ? [`and ${more} more`] : [])].join('; ');
}
const filesNamedMax = 20;
