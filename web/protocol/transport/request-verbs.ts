/** The verbs that get a single reply, which are those of the public API. */
export const requestVerbs = [
  'get',
  'query',
  'lookup',
  'create',
  'insert',
  'update',
  'upsert',
  'replace',
  'delete',
  'drop',
  'submit',
] as const;
export type RequestVerb = (typeof requestVerbs)[number];
