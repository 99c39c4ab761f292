// Finds out by experiment how this browser can stop WebAssembly. A Worker holds a Web Lock while it
// runs a hot loop that ends by itself. The page terminates it, and sees when the lock becomes free.
import type { SpinRequest } from '../../../worker/sandbox/stop-test-worker.ts';
import type { Clock } from '../../platform/ports.ts';
import { tabLocks } from '../storage/site-data.ts';
import type { StopMethod } from './stoppable-code.ts';

/** The time that the Worker is given to get from its message into the loop. */
const headStartMs = 40;
/**
 * The Worker must have stopped this long after the start of its loop. The rest of `spinMs` is the
 * margin for a loop that speeds up.
 */
const stoppedMsMax = 200;
const startMsMax = 10_000;

/** What the Worker runs, and for how long. */
export type Trial = Omit<SpinRequest, 'lock' | 'withPolls'>;

/**
 * A busy machine can spoil a trial, so code with polls has to pass one trial, and code without them
 * all. A loop that is still interpreted, or that ends early, would pass without polls, so the later
 * ones are longer.
 */
const trials: readonly Trial[] = [
  { shape: 'loop', warmUpMs: 60, spinMs: 600 },
  { shape: 'loop', warmUpMs: 500, spinMs: 2_000 },
  { shape: 'tail calls', warmUpMs: 500, spinMs: 2_000 },
];

export async function findStopMethod(
  stops: (withPolls: boolean, trial: Trial) => Promise<boolean>,
): Promise<StopMethod> {
  const passes = async (withPolls: boolean, decisive: boolean) => {
    for (const trial of trials)
      if ((await stops(withPolls, withPolls ? trials[0]! : trial)) === decisive) return decisive;
    return !decisive;
  };
  if (!(await passes(true, true))) return 'none';
  return (await passes(false, false)) ? 'native' : 'polls';
}

export async function stopsInTime(
  clock: Clock,
  withPolls: boolean,
  trial: Trial,
): Promise<boolean> {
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
    worker.postMessage({ lock, withPolls, ...trial } satisfies SpinRequest);
  });
  worker.terminate();
  if (startedAt === undefined) return false;
  // The time counts from the Worker's own start, so that a delay of this page cannot pass for a
  // stop.
  return new Promise((resolve) => {
    clock.after(stoppedMsMax, () => resolve(false));
    const onFree = () => resolve(Date.now() - startedAt < stoppedMsMax);
    tabLocks()
      ?.request(lock, onFree)
      .catch(() => resolve(false));
  });
}
