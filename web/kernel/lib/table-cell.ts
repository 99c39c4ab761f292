/** One cell of an input table. */
export interface TableCell {
  readonly column: string;
  /** What the code gets; null for a missing value. */
  readonly value: string | number | boolean | null;
  /** As written in the table. */
  readonly text: string;
  /** The value is a number in a floating-point column, even if it is integral. */
  readonly float: boolean;
}
