// Bundles a page's scripts in a Worker, which is downloaded for the first one and then stays.
import { proxy, transfer, wrap, type Remote } from 'comlink';
import type { BundlerMethods, PageServices } from './bundler-worker.ts';
import type { BundleControls, BundleScript, NpmRegistry } from './script-bundle.ts';

interface Running {
  readonly worker: Worker;
  readonly methods: Remote<BundlerMethods>;
}

const notLoaded = 'The bundler could not be loaded. Reload the page, and try again.';

/** Calls wait for those before them. An abort ends the Worker, because a build cannot be stopped. */
export function workerBundler(registry: NpmRegistry): BundleScript {
  let running: Running | undefined;
  let queue: Promise<unknown> = Promise.resolve();
  const end = () => {
    running?.worker.terminate();
    running = undefined;
  };

  const bundle: BundleScript = async ({ files, shared, lock }, controls) => {
    const { signal, onProgress } = controls;
    signal?.throwIfAborted();
    const isNew = running === undefined;
    const { worker, methods } = (running ??= start());
    const call = new AbortController();
    // A call to a Worker that has ended never settles.
    const ended = new Promise<never>((_, reject) => {
      const stop = (reason: Error) => (end(), reject(reason));
      signal?.addEventListener('abort', () => stop(signal.reason as Error), call);
      worker.addEventListener(
        'error',
        (event) => {
          event.preventDefault();
          stop(new Error(event.message ? `The bundler failed: ${event.message}` : notLoaded));
        },
        call,
      );
    });
    const work = async () => {
      if (isNew) {
        onProgress?.('Loading the bundler');
        await methods.start().catch((cause: unknown) => {
          end();
          throw new Error(notLoaded, { cause });
        });
      }
      onProgress?.('Bundling');
      const sizes =
        shared && Object.entries(shared).map(([path, { size }]) => [path, { size }] as const);
      const script = { files, lock, shared: sizes && Object.fromEntries(sizes) };
      return methods.bundle(script, proxy(servicesFor(registry, controls, call.signal)));
    };
    try {
      return await Promise.race([work(), ended]);
    } finally {
      call.abort();
    }
  };

  return (script, controls) => {
    const result = queue.then(() => bundle(script, controls));
    queue = result.catch(() => undefined);
    return result;
  };
}

function start(): Running {
  const worker = new Worker(new URL('./bundler-worker.ts', import.meta.url), {
    type: 'module',
    name: 'lull-bundler',
  });
  return { worker, methods: wrap<BundlerMethods>(worker) };
}

function servicesFor(
  registry: NpmRegistry,
  { trialLoad, onProgress }: BundleControls,
  signal: AbortSignal,
): PageServices {
  /** The phrase for each step that is under way. The oldest one is shown. */
  const steps = new Map<symbol, string>();
  async function step<T>(text: string, run: (show: (text: string) => void) => Promise<T>) {
    const key = Symbol();
    const report = () => signal.aborted || onProgress?.([...steps.values()][0] ?? 'Bundling');
    const show = (latest: string) => void (steps.set(key, latest), report());
    show(text);
    try {
      return await run(show);
    } finally {
      steps.delete(key);
      report();
    }
  }
  return {
    npmPackage: (name) => step(`Looking up ${name}`, () => registry.npmPackage(name, { signal })),
    npmTarball(name, version, integrity) {
      const text = `Downloading ${name} ${version}`;
      return step(text, async (show) => {
        const bytes = await registry.npmTarball(name, version, integrity, {
          signal,
          onProgress: (done, total) =>
            show(total > 0 ? `${text} (${Math.floor((100 * done) / total)} %)` : text),
        });
        return transfer(bytes, [bytes.buffer]);
      });
    },
    trialLoad: (code, assets) => step('Loading the code', () => trialLoad(code, assets)),
  };
}
