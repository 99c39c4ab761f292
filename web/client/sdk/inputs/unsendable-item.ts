// Names the item or argument that cannot be sent, and explains why.
import { unsendable } from '../../../lib/encoding/inspect-value.ts';
import { badInput } from '../errors.ts';

/**
 * Checks a value before it passes a port, where an instance would lose its class unnoticed.
 * @throws LullError 'bad-input'
 */
export function refuseUnsendable(value: unknown, subject: string): void {
  const reason = typeof value === 'object' ? unsendable(value) : undefined;
  if (reason !== undefined) throw badInput(`${subject} cannot be sent: ${reason}.`);
}

/** Returns the error message. `first` is the index of the first value. */
export function unsendableItem(values: readonly unknown[], first: number, error: Error): string {
  for (const [i, value] of values.entries()) {
    const reason = unsendable(value);
    if (reason !== undefined) return `Item ${first + i} cannot be sent: ${reason}.`;
  }
  return `Items from ${first} on cannot be sent: ${error.message.replace(/\.$/, '')}.`;
}
