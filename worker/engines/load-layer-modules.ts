// Preloads a job's layer modules. They are untrusted, and load into the scrubbed realm like the
// code of a JavaScript job.
import { LoadError } from '../item/describe-error.ts';
import { messageOf } from '../machine/module-layer.ts';
import type { Interceptor, Interceptors } from '../machine/interceptor-types.ts';

/** @throws LoadError that names the module */
export async function loadInterceptors(
  urls: ReadonlyMap<string, string> = new Map(),
): Promise<Interceptors> {
  const interceptors = new Map<string, Interceptor>();
  for (const [path, url] of urls) {
    const module = (await import(/* @vite-ignore */ url).catch((thrown: unknown) => {
      throw new LoadError(
        `The layer module "${path}" does not load: ${messageOf(thrown).replaceAll(url, path)}`,
      );
    })) as { readonly default?: unknown };
    if (typeof module.default !== 'function')
      throw new LoadError(
        `The layer module "${path}" must have \`export default (call, next, layer) => ...\`.`,
      );
    interceptors.set(path, module.default as Interceptor);
  }
  return interceptors;
}
