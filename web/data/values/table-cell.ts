/** One cell of an input table. */
export interface TableCell {
  readonly column: string;
  /** The value passed to the code; null if missing. */
  readonly value: string | number | boolean | null;
  /** As written in the table. */
  readonly text: string;
  /** The value is a number in a floating-point column, even if it is integral. */
  readonly float: boolean;
}
