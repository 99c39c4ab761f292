// Layers intercept the system calls of a job's compiled programs
// (worker/machine/syscall-layers.ts).

export type Layer =
  /** Denies all access to this file or folder and its contents, or only write access. */
  | { readonly kind: 'deny'; readonly path: string; readonly only?: 'write' | undefined }
  /** Redirects `path`, and everything below it, to `to`. */
  | { readonly kind: 'map'; readonly path: string; readonly to: string }
  /** Counts opens, reads and writes, and appends the totals to the item's log. */
  | { readonly kind: 'meter' }
  /**
   * Records the clock values and random numbers that each program reads, as the file `recording` in
   * the result.
   */
  | { readonly kind: 'record' }
  /**
   * Replays a `record` layer's recording from this shared file, so that programs repeat the same
   * run.
   */
  | { readonly kind: 'replay'; readonly recording: string }
  /**
   * A custom layer: the default export of the ES module in this shared file intercepts each call.
   */
  | { readonly kind: 'module'; readonly path: string; readonly options?: LayerOptions | undefined };

export type LayerOptions = Readonly<Record<string, string | number | boolean>>;

/** The shared files that these layers run as code. */
export const modulePathsOf = (layers: readonly Layer[] = []): string[] => [
  ...new Set(layers.flatMap((layer) => (layer.kind === 'module' ? [layer.path] : []))),
];
