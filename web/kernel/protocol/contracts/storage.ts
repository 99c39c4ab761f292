// Contract of the storage service: small values in this one store, at `values/<key>`. Each identity
// has its own keys. A value is the buffer of its message.
import * as v from 'valibot';
import { contract, operation, unmetered } from '../contract.ts';
import { amount, empty, natural } from '../schemas.ts';

const entry = { key: v.string(), bytes: natural, expiresAt: amount };

export const storageContract = contract({
  name: 'storage',
  resources: {
    values: {
      get: operation('public', empty, empty),
      /** The caller's entries, sorted by key: all, or those below the URI's path. */
      query: operation('public', empty, v.array(v.strictObject(entry))),
      /** `durable` is false if the value ends with this peer, which accepts only its own then. */
      replace: operation('public', empty, v.strictObject({ ...entry, durable: v.boolean() })),
      /** Replies whether there was a value. */
      delete: unmetered(operation('public', empty, v.boolean())),
    },
  },
  publishes: {},
});
