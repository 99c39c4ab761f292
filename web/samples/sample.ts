/** A job that anybody can try: what the New job page fills its form with, and what the demo submits. */
export interface Sample {
  readonly id: string;
  readonly name: string;
  /** One sentence for the button. */
  readonly about: string;
  /** What one looks at when it is done; absent for bare templates. */
  readonly picture?: string;
  /** Whose data it is. */
  readonly source?: string;
  /** JavaScript where it is left out. */
  readonly runtime?: 'python' | 'wasi';
  /** An ES module, Python, or a command line; runs in the sandbox, so it sees nothing but its arguments and `shared`. */
  readonly code: string;
  readonly reduce: string | null;
  readonly args: unknown;
  /** A shipped text that becomes one of the arguments. */
  readonly argsFile?: { readonly path: string; readonly key: string };
  /** Shipped files that every item reads: the path that the code reads, and where the site has it. */
  readonly shared?: Readonly<Record<string, string>>;
  /** Programs of the command line: the name it calls, and where the site has the .wasm. */
  readonly programs?: Readonly<Record<string, string>>;
  readonly input:
    | {
        readonly kind: 'file';
        readonly path: string;
        readonly fileName: string;
        /** Its rows are the items, by column; without this or `chunkBytes` they are its lines. */
        readonly table?: true;
        readonly chunkBytes?: number;
      }
    | { readonly kind: 'lines'; readonly text: string }
    | { readonly kind: 'range'; readonly range: readonly [first: number, end: number] };
}
