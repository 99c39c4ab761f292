// The interface of a user's layer module.
import type { LayerOptions } from '../../web/protocol/jobs/syscall-layer-types.ts';
import type { errors, SyscallResult, Syscall, Operation } from './syscall-types.ts';

export type Next = (call: Syscall) => SyscallResult<Operation>;

export interface LayerContext {
  readonly options: LayerOptions;
  /** The file that the call is about, by name or by descriptor, as this layer knows it. */
  readonly path: string | undefined;
  /** Starts as `{}` with each item. */
  readonly state: Record<string, unknown>;
  readonly errors: typeof errors;
}

export type Interceptor = (call: Syscall, next: Next, layer: LayerContext) => unknown;

export type Interceptors = ReadonlyMap<string, Interceptor>;
