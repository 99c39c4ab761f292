// The state for counting the lines of a text that arrives in chunks.
/** The state carried from one chunk to the next. */
export interface LineScanState {
  /** The next byte begins a new line. */
  readonly atLineStart: boolean;
  /** The last byte was a CR. If an LF follows, the two are one line end. */
  readonly afterReturn: boolean;
  /** The first bytes (at most three) of a character that continues in the next chunk. */
  readonly unfinished: Uint8Array;
}

export interface LineCount extends LineScanState {
  /** How many lines begin in these bytes. */
  readonly begun: number;
  /**
   * Whether this is UTF-8 without NUL bytes, with lines ending in LF or CR LF. Every donor splits
   * such a text in the same way.
   */
  readonly plain: boolean;
}

export const initialLineScan: LineScanState = {
  atLineStart: true,
  afterReturn: false,
  unfinished: new Uint8Array(),
};
