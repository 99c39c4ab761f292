// Calls the user's own code once with a list of values: to reduce collected results, or to generate
// a job's input.
import { concatBytes } from '../../../lib/bytes/bytes.ts';
import { FaultError } from '../../../lib/outcome.ts';
import { unpack } from '../../../lib/bytes/packed-list.ts';
import { bufferBytesMax, evaluationBytesMax } from '../../../protocol/limits.ts';
import type { Platform } from '../../../platform/ports.ts';
import type { SandboxEvent } from '../../../protocol/sandbox/sandbox-types.ts';
import { openLocalSandbox, type LocalCode } from './local-sandbox.ts';
import type { SandboxHandle } from './sandbox-pool.ts';

export const localRunsMax = 2;

export interface EvaluationRequest {
  readonly own: LocalCode;
  /** Encoded: the code sees them as `task.args`. */
  readonly args: Uint8Array;
  /** Encoded: the argument that the code is called with. */
  readonly list: Uint8Array;
  readonly itemMs: number;
}

export interface EvaluationResult {
  readonly ok: boolean;
  readonly message: string;
  readonly loadError?: string;
  readonly loadStack?: string;
  readonly data: Uint8Array | null;
}

/**
 * Joins the values of all packs into one encoded list, without decoding them.
 * @throws FaultError 'malformed', 'too-large'
 */
export function listOfPacks(packs: readonly Uint8Array[]): Uint8Array<ArrayBuffer> {
  let count = 0;
  let size = 0;
  const parts: Uint8Array[] = [];
  for (const pack of packs) {
    const run = unpack(pack);
    if (run === undefined)
      throw new FaultError('malformed', 'The values are not in the packed format.');
    count += run.ends.length;
    size += run.bytes.length;
    parts.push(run.bytes);
  }
  if (size > evaluationBytesMax)
    throw new FaultError(
      'too-large',
      `The values total ${Math.ceil(size / 2 ** 20)} MiB, but the limit for one run is ${evaluationBytesMax / 2 ** 20} MiB.`,
    );
  return concatBytes([arrayHeader(count), ...parts]);
}

/** The MessagePack header of an array of `count` values. */
function arrayHeader(count: number): Uint8Array {
  if (count < 16) return Uint8Array.of(0x90 | count);
  if (count < 65_536) return Uint8Array.of(0xdc, count >> 8, count & 255);
  return Uint8Array.of(0xdd, count >>> 24, (count >> 16) & 255, (count >> 8) & 255, count & 255);
}

/**
 * Never rejects, and always ends, because every wait inside the sandbox has a timeout. `handle` can
 * kill it.
 */
export async function evaluate(
  platform: Platform,
  request: EvaluationRequest,
  handle: SandboxHandle,
): Promise<EvaluationResult> {
  const { own, args, list, itemMs } = request;
  const failed = (message: string): EvaluationResult => ({
    ok: false,
    message: message.slice(0, 2_000),
    data: null,
  });
  return new Promise((resolve) => {
    let result: EvaluationResult | undefined;
    const end = (outcome: EvaluationResult) => {
      handle.kill();
      resolve(outcome);
    };
    void handle.whenKilled.then(() => resolve(failed('The code was stopped.')));
    let start: (() => void) | undefined;
    let ready = false;
    const onEvent = (event: SandboxEvent) => {
      switch (event.type) {
        case 'ready':
          ready = true;
          return start?.();
        case 'failed': {
          const loadError = `${event.error.name}: ${event.error.message}`.slice(0, 2_000);
          const loadStack = event.error.stack.slice(0, 20_000);
          return end({
            ...failed(`The code cannot be loaded. ${loadError}`),
            loadError,
            loadStack,
          });
        }
        case 'dead':
          return end(
            failed(
              event.cause === 'item-time'
                ? `The code took longer than ${itemMs / 1000} s.`
                : event.message,
            ),
          );
        case 'results': {
          const error = event.results.errors[0];
          result =
            error === undefined
              ? { ok: true, message: '', data: event.results.bytes }
              : failed(`${error.name}: ${error.message}`);
          return undefined;
        }
        case 'finished':
          return end(result ?? failed('The code ended without a result.'));
        case 'progress':
        case 'log':
        case 'checkpoint':
          return undefined;
      }
    };
    void openLocalSandbox(
      platform,
      own,
      { args, itemMs, resultItemBytesMax: bufferBytesMax },
      onEvent,
    ).then((opened) => {
      if (!opened.ok) return end(failed(opened.fault.message));
      handle.attach(opened.value);
      start = () =>
        opened.value.run({
          first: 0,
          end: 1,
          offset: 0,
          inputs: {
            kind: 'packed',
            encoding: 'value',
            bytes: list,
            ends: Uint32Array.of(list.length),
          },
          careful: true,
        });
      return ready ? start() : undefined;
    });
  });
}
