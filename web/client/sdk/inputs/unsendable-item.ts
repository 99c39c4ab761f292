// Finds the item that could not be cloned, and explains why.
import { unsendable } from '../../../kernel/lib/encoding/unsendable-values.ts';

/** Returns the error message. `first` is the index of the first value. */
export function unsendableItem(values: readonly unknown[], first: number, error: Error): string {
  for (const [i, value] of values.entries()) {
    const reason = unsendable(value);
    if (reason !== undefined) return `Item ${first + i} cannot be sent: ${reason}.`;
  }
  return `Items from ${first} on cannot be sent: ${error.message.replace(/\.$/, '')}.`;
}
