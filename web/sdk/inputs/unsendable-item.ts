// Finds the item that could not be cloned, and explains why.
import { unsendable } from '../../kernel/lib/encoding/unsendable-values.ts';

/** Returns the error message. `first` is the index of the first value. */
export function unsendableItem(values: readonly unknown[], first: number, error: Error): string {
  for (const [i, value] of values.entries()) {
    const why = unsendable(value);
    if (why !== undefined) return `Item ${first + i} cannot be sent: ${why}.`;
  }
  return `Items from ${first} on cannot be sent: ${error.message.replace(/\.$/, '')}.`;
}
