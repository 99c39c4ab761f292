/** A sample job. The New job page fills its form from one. */
export interface Sample {
  readonly id: string;
  readonly name: string;
  /** One sentence for the button. */
  readonly about: string;
  /** Describes the finished result; absent for templates. */
  readonly picture?: string;
  /** Attribution for the data. */
  readonly source?: string;
  /** Default: TypeScript. */
  readonly runtime?: 'python' | 'wasi';
  /**
   * An ES module, Python, or a command line; runs in the sandbox, so it sees nothing but its
   * arguments and `shared`.
   */
  readonly code: string;
  readonly reduce: string | null;
  readonly args: unknown;
  /** A text file of the site that becomes one of the arguments. */
  readonly argsFile?: { readonly path: string; readonly key: string };
  /** Shared files: maps the path that the code reads to its URL on the site. */
  readonly shared?: Readonly<Record<string, string>>;
  /** The paths of shared files that the user must supply. The code says where to get them. */
  readonly wanted?: readonly string[];
  /** Maps each program name in the command line to the URL of its .wasm. */
  readonly programs?: Readonly<Record<string, string>>;
  readonly input:
    | {
        readonly kind: 'file';
        readonly path: string;
        readonly fileName: string;
        /**
         * The items are table rows, keyed by column. Without this or `chunkBytes` they are lines.
         */
        readonly table?: true;
        readonly chunkBytes?: number;
      }
    | { readonly kind: 'lines'; readonly text: string }
    | { readonly kind: 'range'; readonly range: readonly [first: number, end: number] };
}
