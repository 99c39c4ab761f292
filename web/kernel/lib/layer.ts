// What can stand between the programs of a job and their machine (worker/machine/layers.ts).

export type Layer =
  /** Nothing can be done with this file or folder, or what is in it; or only writing is refused. */
  | { readonly kind: 'deny'; readonly path: string; readonly only?: 'write' | undefined }
  /** Where a program looks for `path`, or below it, it finds `to`. */
  | { readonly kind: 'map'; readonly path: string; readonly to: string }
  /** Counts what is opened, read and written; the item's log ends with it. */
  | { readonly kind: 'meter' }
  /** Notes what each program hears of time and chance. The result has it as the file `recording`. */
  | { readonly kind: 'record' }
  /** Programs hear what is in this shared file, which `record` has made: so they do the same again. */
  | { readonly kind: 'replay'; readonly recording: string }
  /** A layer of your own: the default export of the ES module in this shared file sees each call. */
  | { readonly kind: 'module'; readonly path: string; readonly options?: LayerOptions | undefined };

export type LayerOptions = Readonly<Record<string, string | number | boolean>>;

/** The shared files that these layers run as code. */
export const modulePathsOf = (layers: readonly Layer[] = []): string[] => [
  ...new Set(layers.flatMap((layer) => (layer.kind === 'module' ? [layer.path] : []))),
];
