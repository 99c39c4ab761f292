// Finds out by experiment how this browser can stop WebAssembly. A Worker holds a Web Lock while it
// runs a hot loop that ends by itself. The page terminates it, and sees when the lock becomes free.
import type { SpinRequest } from '../../../worker/sandbox/stop-test-worker.ts';
import type { Clock } from '../../kernel/platform.ts';
import { tabLocks } from '../storage/site-data.ts';
import type { StopMethod } from './stoppable-code.ts';

const spinMs = 600;
/** Lets the Worker get from its message into the loop. */
const headStartMs = 40;
/** From the start of the loop. The rest of `spinMs` is the margin for a loop that speeds up. */
const stoppedMsMax = 200;
const startMsMax = 10_000;
/** A busy machine can spoil an attempt. So polls have to pass one of these, and plain code all. */
const attempts = 3;

export async function findStopMethod(
  stops: (withPolls: boolean) => Promise<boolean>,
): Promise<StopMethod> {
  const passes = async (withPolls: boolean, decisive: boolean) => {
    for (let attempt = 0; attempt < attempts; attempt++)
      if ((await stops(withPolls)) === decisive) return decisive;
    return !decisive;
  };
  if (!(await passes(true, true))) return 'none';
  return (await passes(false, false)) ? 'native' : 'polls';
}

export async function stopsInTime(clock: Clock, withPolls: boolean): Promise<boolean> {
  const worker = new Worker(
    new URL('../../../worker/sandbox/stop-test-worker.ts', import.meta.url),
    {
      type: 'module',
      name: 'lull-stop-test',
    },
  );
  const lock = `lull-stop-test-${crypto.randomUUID()}`;
  const startedAt = await new Promise<number | undefined>((resolve) => {
    clock.after(startMsMax, () => resolve(undefined));
    worker.addEventListener('error', (event) => {
      event.preventDefault();
      resolve(undefined);
    });
    worker.addEventListener('message', ({ data }: MessageEvent<number | undefined>) =>
      clock.after(headStartMs, () => resolve(data)),
    );
    worker.postMessage({ lock, withPolls, spinMs } satisfies SpinRequest);
  });
  worker.terminate();
  if (startedAt === undefined) return false;
  // It counts from the Worker's own start, so that a delay of this page cannot pass for a stop.
  return new Promise((resolve) => {
    clock.after(stoppedMsMax, () => resolve(false));
    const onFree = () => resolve(Date.now() - startedAt < stoppedMsMax);
    tabLocks()
      ?.request(lock, onFree)
      .catch(() => resolve(false));
  });
}
