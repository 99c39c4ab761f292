// The forms of `map`, `wrap` and `submit` that take a module's URL.
import type {
  ArgsOf,
  Called,
  InputsOf,
  Job,
  Lull,
  MapOptions,
  ModuleOptions,
  Wrapped,
  WrapOptions,
} from '../api/types.ts';

type AnyFunction = (...args: never[]) => unknown;
type Untyped = (...args: unknown[]) => unknown;
type Submission = Parameters<Lull['submit']>[0];
type ItemsFor<Fn extends AnyFunction> = InputsOf<
  Parameters<Fn> extends [] ? unknown : Parameters<Fn>[0]
>;

/**
 * The module is bundled with its imports. `Fn` is the type of the exported function: after
 * `import type job from './job.ts'`, write `net.map<typeof job>(url, items)`.
 */
export interface ModuleMethods {
  map<Fn extends AnyFunction = Untyped>(
    module: URL,
    inputs: ItemsFor<Fn>,
    options?: MapOptions<ArgsOf<Parameters<Fn>>> & ModuleOptions,
  ): Job<Awaited<ReturnType<Fn>>>;
  wrap<Fn extends AnyFunction = Untyped>(
    module: URL,
    options?: WrapOptions<ArgsOf<Parameters<Fn>>> & ModuleOptions,
  ): Wrapped<Called<Parameters<Fn>>, Awaited<ReturnType<Fn>>>;
  submit<Fn extends AnyFunction = Untyped>(
    spec: Omit<Submission, 'code' | 'inputs' | 'args'> & {
      readonly code: URL;
      readonly inputs: ItemsFor<Fn>;
      readonly args?: ArgsOf<Parameters<Fn>>;
    } & ModuleOptions,
  ): Promise<Job<Awaited<ReturnType<Fn>>>>;
}
