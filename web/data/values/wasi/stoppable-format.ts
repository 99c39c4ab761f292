// The file format of a stoppable program: a compiled program that worker/rewriter has instrumented,
// once, in its submitter's browser, so that it can be stopped between two instructions. Its
// metadata is in a custom section, which browsers ignore.

/** What the machine (worker/machine) needs to run the file. Names are export names. */
export interface StoppableMetadata {
  /** The rewriter's version. A machine refuses unknown versions. */
  readonly version: number;
  /** The mutable globals. Together with memory and stack they are the program's state. */
  readonly globals: readonly string[];
  /**
   * The global that counts down in every loop. Below zero, the program polls the machine whether to
   * continue.
   */
  readonly counter: string;
  /** For a threaded program, whose memory is imported: its size in pages, including hidden ones. */
  readonly memory: { readonly min: number; readonly max: number } | null;
}

export const stoppableVersion = 1;
export const stoppableSection = 'lull.stoppable';
/**
 * Pages at the end of memory that the program cannot see. They buffer a stack while it is unwound
 * or rewound.
 */
export const hiddenPages = 16;
/**
 * The module that a stoppable program imports besides WASI: `poll`, `wait32`, `wait64`, `notify`.
 */
export const machineModule = 'lull';

/** Appends the metadata to the program as a custom section. */
export function appendStoppableMetadata(
  program: Uint8Array,
  metadata: StoppableMetadata,
): Uint8Array<ArrayBuffer> {
  const body = Uint8Array.from([
    ...leb(stoppableSection.length),
    ...asciiBytes(stoppableSection + JSON.stringify(metadata)),
  ]);
  const head = Uint8Array.from([0, ...leb(body.length)]);
  const output = new Uint8Array(program.length + head.length + body.length);
  output.set(program);
  output.set(head, program.length);
  output.set(body, program.length + head.length);
  return output;
}

/** Undefined if the program has not been rewritten. */
export function readStoppableMetadata(
  sections: readonly ArrayBuffer[],
): StoppableMetadata | undefined {
  const [section] = sections;
  return section === undefined
    ? undefined
    : (JSON.parse(String.fromCharCode(...new Uint8Array(section))) as StoppableMetadata);
}

/** The metadata is pure ASCII. */
const asciiBytes = (text: string) => Array.from(text, (letter) => letter.charCodeAt(0));
const leb = (value: number): number[] =>
  value < 128 ? [value] : [(value % 128) + 128, ...leb(Math.floor(value / 128))];
