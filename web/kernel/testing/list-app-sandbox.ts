// A fake sandbox on a virtual clock in which every app is a list. A call is appended and returns
// its position, except for these:
//
//   'all'  the list      'code'  the app's code and args      'hang'  never ends      { read: at }  one byte of the first shared file
//   'size'  its length      'drift'  appends a number that differs between sandboxes      'count'  counts in a variable that is not saved
//   'note'  counts there and returns nothing      'peek'  returns that count      'secret'  counts where the engine cannot see it      'spoil'  spoils the state
//   'set'  sets the count to 2      'throw'  fails
//
// The code 'unloadable' fails to load, 'choosy' rejects the state of another version, and
// 'unsaveable' cannot restore what it saves.
import { success, unwrap } from '../../lib/outcome.ts';
import { encodeValue } from '../../lib/encoding/value-codec.ts';
import { decodeValue } from '../../data/values/decode-value.ts';
import type { Clock, Sandbox, SandboxHost } from '../../platform/ports.ts';
import type { AppItem } from '../../protocol/app-schemas.ts';
import type {
  SandboxEvent,
  SandboxJob,
  SandboxSpan,
} from '../../protocol/sandbox/sandbox-types.ts';

let drifts = 0;

export interface ListSandbox extends Sandbox {
  alive(): number;
  /** How long it says that each item took. */
  reportedMs: number;
  /** How long each item keeps its core busy. */
  busyMs: number;
  /** How long the code takes to load. The limit is that of a small script. */
  loadMs: number;
}

export function listSandbox(clock: Clock): ListSandbox {
  const alive = new Set<SandboxHost>();
  const sandbox: ListSandbox = {
    reportedMs: 1,
    busyMs: 0,
    loadMs: 200,
    alive: () => alive.size,
    warm: () => undefined,
    open(job, host) {
      const code = String.fromCharCode(...(job.code as Uint8Array));
      const program = listProgram(code, job, host);
      const emit = (event: SandboxEvent) => void (alive.has(host) && host.event(event));
      const run = async ({ first, inputs }: SandboxSpan) => {
        if (inputs.kind !== 'packed') return;
        for (const [position, end] of inputs.ends.entries()) {
          const index = first + position;
          const item = decodeValue(
            inputs.bytes.slice(inputs.ends[position - 1] ?? 0, end),
          ) as AppItem;
          if (item.kind === 'call' && decodeValue(item.call) === 'hang')
            return void clock.after(job.itemMs, () =>
              emit({ type: 'dead', cause: 'item-time', index, message: 'It took too long.' }),
            );
          const { bytes, errors } = await program(item).then(
            (value) => ({ bytes: encodeValue(value), errors: [] }),
            ({ name, message }: Error) => ({
              bytes: new Uint8Array(0),
              errors: [{ index, name, message, stack: '' }],
            }),
          );
          emit({
            type: 'results',
            results: {
              first: index,
              bytes,
              ends: Uint32Array.of(bytes.length),
              tookMs: Float32Array.of(sandbox.reportedMs),
              errors,
            },
          });
        }
        emit({ type: 'finished' });
      };
      alive.add(host);
      const error = { index: 0, name: 'SyntaxError', message: 'Unexpected end.', stack: '' };
      const loadMsMax = 4_000 * 2 ** (job.loadTimeouts ?? 0);
      const late = { ...error, name: 'LoadError', message: 'The code did not finish loading.' };
      if (sandbox.loadMs > loadMsMax)
        clock.after(loadMsMax, () => emit({ type: 'failed', error: late, timedOut: true }));
      else
        clock.after(sandbox.loadMs, () =>
          emit(code === 'unloadable' ? { type: 'failed', error } : { type: 'ready' }),
        );
      return Promise.resolve(
        success({
          run: (span: SandboxSpan) =>
            void clock.after(1 + sandbox.busyMs * (span.end - span.first), () => void run(span)),
          save: () => Promise.resolve(undefined),
          setLayers: () => undefined,
          pause: async () => {
            alive.delete(host);
            return false;
          },
          resume: () => undefined,
          kill: () => void alive.delete(host),
        }),
      );
    },
  };
  return sandbox;
}

function listProgram(
  code: string,
  job: SandboxJob,
  host: SandboxHost,
): (item: AppItem) => Promise<unknown> {
  let list: unknown[] = [];
  let [count, secret] = [0, 0];
  return async (item) => {
    if (item.kind === 'inherit' && code === 'choosy')
      throw new Error('That is not my kind of list.');
    if (item.kind === 'restore' && code === 'unsaveable') throw new Error('That is no list.');
    if (item.kind === 'variables')
      return count === 0 ? { kind: 'unchanged' } : { kind: 'changed', name: '`count`' };
    if (item.kind === 'save' && list.includes('spoil'))
      throw new Error('The state contains a function.');
    if (item.kind === 'save' || item.kind === 'retire') return list;
    if (item.kind !== 'call')
      return void (list = item.state === null ? [] : (decodeValue(item.state) as unknown[]));
    const call = decodeValue(item.call) as string | number | { readonly read: number };
    if (typeof call === 'object')
      return unwrap(await host.read!({ file: 0, from: call.read, end: call.read + 1 }))[0]![0];
    if (call === 'code') return [code, decodeValue(job.args)];
    if (call === 'throw') throw new Error('Out of order.');
    if (call === 'count') return ++count;
    if (call === 'note') return void count++;
    if (call === 'set') return void (count = 2);
    if (call === 'peek') return count;
    if (call === 'secret') return ++secret;
    if (call === 'size') return list.length;
    if (call === 'drift') return list.push(++drifts);
    return call === 'all' ? list : list.push(call);
  };
}
