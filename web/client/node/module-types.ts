// The forms of `map`, `wrap` and `submit` that take a module's URL.
import type { Called, Inputs, Job, JobSpec, Lull, Wrapped, WrapOptions } from '../api/types.ts';
import type { ModuleOptions } from '../sdk/functions/module-file.ts';

type AnyFunction = (...args: never[]) => unknown;
type Untyped = (...args: unknown[]) => unknown;
type Submission = Parameters<Lull['submit']>[0];

/**
 * The module is bundled with its imports. `Fn` is the type of the exported function: after
 * `import type job from './job.ts'`, write `net.map<typeof job>(url, items)`.
 */
export interface ModuleMethods {
  map<Fn extends AnyFunction = Untyped>(
    module: URL,
    inputs: readonly (Parameters<Fn> extends [] ? unknown : Parameters<Fn>[0])[] | Inputs,
    options?: Partial<Omit<JobSpec, 'code' | 'inputs'>> & ModuleOptions,
  ): Job<Awaited<ReturnType<Fn>>>;
  wrap<Fn extends AnyFunction = Untyped>(
    module: URL,
    options?: WrapOptions & ModuleOptions,
  ): Wrapped<Called<Parameters<Fn>>, Awaited<ReturnType<Fn>>>;
  submit<Fn extends AnyFunction = Untyped>(
    spec: Omit<Submission, 'code'> & { readonly code: URL } & ModuleOptions,
  ): Promise<Job<Awaited<ReturnType<Fn>>>>;
}
