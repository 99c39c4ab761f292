// Runs a few items of the user's own code before it is submitted, and reports their results,
// timings and logs.
import { FaultError } from '../../../lib/outcome.ts';
import { itemBytesMaxOf } from '../../../protocol/jobs/item-size.ts';
import type { Packed } from '../../../lib/bytes/packed-list.ts';
import type { Platform } from '../../../platform/ports.ts';
import { trialLogsMax } from '../../../protocol/contracts/executor.ts';
import type { SandboxEvent } from '../../../protocol/sandbox/sandbox-types.ts';
import { openLocalSandbox, type LocalCode } from './local-sandbox.ts';
import type { SandboxHandle } from './sandbox-pool.ts';

export interface TrialRequest {
  readonly own: LocalCode;
  readonly args: Uint8Array;
  /** An index for each of the packed values. */
  readonly indices: readonly number[];
  readonly packed: Packed;
  readonly itemMs: number;
}

export interface TrialRunItem {
  readonly index: number;
  readonly tookMs: number;
  readonly error: {
    readonly name: string;
    readonly message: string;
    readonly stack: string;
  } | null;
  /** The encoded value; null where it failed. */
  readonly data: Uint8Array | null;
}

export interface TrialRunResult {
  /** False if the code could not be loaded; `message` says why. */
  readonly loaded: boolean;
  /** Why the trial ended early; '' if every item ran. */
  readonly message: string;
  readonly loadMs: number;
  readonly items: readonly TrialRunItem[];
  readonly logs: readonly { readonly index: number; readonly text: string }[];
}

/**
 * Runs the items in order in one sandbox. Always ends, because every wait inside the sandbox has a
 * timeout. `handle` can kill it.
 * @throws FaultError if no sandbox can be opened
 */
export function runTrial(
  platform: Platform,
  request: TrialRequest,
  handle: SandboxHandle,
): Promise<TrialRunResult> {
  const { clock } = platform;
  const { indices, itemMs } = request;
  return new Promise((resolve, reject) => {
    const begunAt = clock.now();
    const items: TrialRunItem[] = [];
    const logs: { index: number; text: string }[] = [];
    let loadMs = 0;
    let runNext: (() => void) | undefined;
    let ready = false;
    const end = (loaded: boolean, message: string) => {
      handle.kill();
      resolve({ loaded, message: message.slice(0, 2_000), loadMs, items, logs });
    };
    void handle.whenKilled.then(() => end(ready, 'The trial was stopped.'));
    const onEvent = (event: SandboxEvent) => {
      switch (event.type) {
        case 'ready':
          ready = true;
          loadMs = clock.now() - begunAt;
          return runNext?.();
        case 'failed':
          return end(false, `${event.error.name}: ${event.error.message}`);
        case 'dead': {
          if (!ready) return end(false, event.message);
          const [name, message] =
            event.cause === 'item-time'
              ? ['TimeoutError', `The item took longer than ${itemMs / 1000} s.`]
              : ['Error', event.message];
          const index = indices[items.length];
          if (index !== undefined)
            items.push({ index, tookMs: itemMs, error: { name, message, stack: '' }, data: null });
          return end(
            true,
            items.length < indices.length ? 'The remaining items were not run.' : '',
          );
        }
        case 'results': {
          const { results } = event;
          const error = results.errors[0];
          items.push({
            index: results.first,
            tookMs: Math.max(0, results.tookMs[0] ?? 0),
            error:
              error === undefined
                ? null
                : {
                    name: error.name.slice(0, 200),
                    message: error.message.slice(0, 4_000),
                    stack: error.stack.slice(0, 20_000),
                  },
            data: error === undefined ? results.bytes : null,
          });
          return undefined;
        }
        case 'finished':
          return items.length < indices.length ? runNext?.() : end(true, '');
        case 'log':
          logs.push(...event.lines.slice(0, trialLogsMax - logs.length));
          return undefined;
        case 'progress':
        case 'checkpoint':
          return undefined;
      }
    };
    const bounds = { args: request.args, itemMs, resultItemBytesMax: itemBytesMaxOf({}) };
    void openLocalSandbox(platform, request.own, bounds, onEvent).then((opened) => {
      if (!opened.ok) return reject(new FaultError(opened.fault.code, opened.fault.message));
      handle.attach(opened.value);
      runNext = () => {
        const position = items.length;
        const { bytes, ends } = request.packed;
        // Copied, because the whole buffer is sent to the sandbox.
        const value = bytes.slice(position === 0 ? 0 : ends[position - 1]!, ends[position]!);
        opened.value.run({
          first: indices[position]!,
          end: indices[position]! + 1,
          offset: 0,
          inputs: {
            kind: 'packed',
            encoding: 'value',
            bytes: value,
            ends: Uint32Array.of(value.length),
          },
          careful: true,
        });
      };
      return ready ? runNext() : undefined;
    });
  });
}
