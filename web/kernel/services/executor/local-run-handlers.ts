// Handles requests to run the user's own code outside the queue: evaluations and trials. They need
// no consent to donate, and no worker slot.
import type { ObjectId } from '../../../lib/ids.ts';
import type { Loading } from '../../../protocol/jobs/activity.ts';
import { FaultError } from '../../../lib/outcome.ts';
import { unpack } from '../../../lib/bytes/packed-list.ts';
import { encodeValue } from '../../../lib/encoding/value-codec.ts';
import type { Platform } from '../../../platform/ports.ts';
import type { executorContract } from '../../../protocol/contracts/executor.ts';
import { WithBuffers, type Handlers } from '../../../platform/service.ts';
import { localRunsMax, evaluate, listOfPacks } from './evaluate-own-code.ts';
import { SandboxHandle } from './sandbox-pool.ts';
import type { SharedObject } from './shared-file-reader.ts';
import { runTrial } from './trial-run.ts';

const noBytes = new Uint8Array(0);

export interface LocalRuns {
  readonly handlers: Pick<
    Handlers<typeof executorContract>,
    'evaluate' | 'stopLocalRun' | 'getTrialProgress' | 'runTrial'
  >;
  killAll(): void;
}

export function createLocalRuns(
  platform: Platform,
  objectOf: (object: ObjectId) => SharedObject,
): LocalRuns {
  /** Each with the id that its caller gave it. */
  const sandboxes = new Map<SandboxHandle, string | undefined>();
  const loads = new WeakMap<SandboxHandle, Loading | undefined>();
  const progressOf = (handle: SandboxHandle) => (loading: Loading | undefined) =>
    void loads.set(handle, loading);
  const withSandbox = async <T>(
    id: string | undefined,
    run: (handle: SandboxHandle) => Promise<T>,
  ) => {
    if (sandboxes.size >= localRunsMax)
      throw new FaultError(
        'overloaded',
        'This tab is already running two local tasks. Wait for one to finish.',
      );
    const handle = new SandboxHandle();
    sandboxes.set(handle, id);
    try {
      return await run(handle);
    } finally {
      sandboxes.delete(handle);
    }
  };
  return {
    handlers: {
      evaluate: async ({ id, args, values, itemMs, ...program }, call) => {
        const packs = values.map((index) => {
          const buffer = call.buffers[index];
          if (buffer === undefined)
            throw new FaultError('malformed', 'A buffer of values is missing.');
          return buffer;
        });
        const request = {
          args: args ?? encodeValue(undefined),
          list: listOfPacks(packs),
          itemMs,
        };
        const { data, ...outcome } = await withSandbox(id, (handle) => {
          const own = {
            program,
            buffers: call.buffers,
            objectOf,
            onProgress: progressOf(handle),
          };
          return evaluate(platform, { ...request, own }, handle);
        });
        return data === null
          ? { ...outcome, data }
          : new WithBuffers({ ...outcome, data: 0 }, [data]);
      },
      stopLocalRun: ({ id }) => {
        for (const [handle, its] of sandboxes) if (its === id) handle.kill();
        return {};
      },
      getTrialProgress: ({ id }) => {
        const [handle] = [...sandboxes].find(([, its]) => its === id) ?? [];
        return { loading: (handle && loads.get(handle)) ?? null };
      },
      runTrial: async ({ id, args, values, indices, itemMs, ...program }, call) => {
        const packed = unpack(call.buffers[values] ?? noBytes);
        if (packed === undefined || packed.ends.length !== indices.length)
          throw new FaultError(
            'malformed',
            'The trial items must be one packed buffer with one value per index.',
          );
        const { items, logs, ...rest } = await withSandbox(id, (handle) => {
          const own = {
            program,
            buffers: call.buffers,
            objectOf,
            onProgress: progressOf(handle),
          };
          return runTrial(platform, { own, args, indices, packed, itemMs }, handle);
        });
        const buffers = items.flatMap(({ data }) => (data === null ? [] : [data]));
        let next = 0;
        return new WithBuffers(
          {
            ...rest,
            logs: [...logs],
            items: items.map((item) => ({ ...item, data: item.data === null ? null : next++ })),
          },
          buffers,
        );
      },
    },
    killAll: () => {
      for (const handle of sandboxes.keys()) handle.kill();
    },
  };
}
