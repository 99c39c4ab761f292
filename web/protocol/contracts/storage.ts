// Contract of the storage service: small values in this one store, at `values/<key>`. Each identity
// has its own keys. A value is the buffer of its message.
import * as v from 'valibot';
import { contract, operation, unmetered } from '../contract.ts';
import { amount, empty, natural } from '../schemas.ts';

const entry = { key: v.string(), bytes: natural, expiresAt: amount };

export const storageContract = contract({
  name: 'storage',
  operations: {
    getValue: operation('values/get', 'public', empty, empty),
    /** Lists the caller's entries, sorted by key: all, or those below the URI's path. */
    listValues: operation('values/query', 'public', empty, v.array(v.strictObject(entry))),
    /**
     * Stores a value. `durable` is false if the value ends with this peer, which then accepts
     * only its own values.
     */
    setValue: operation(
      'values/replace',
      'public',
      empty,
      v.strictObject({ ...entry, durable: v.boolean() }),
    ),
    /** Deletes a value, and replies whether there was one. */
    deleteValue: unmetered(operation('values/delete', 'public', empty, v.boolean())),
  },
  publishes: {},
});
