// Validates a `{ table }` input and reads its contents, fetching them if the table is a stored
// object.
import * as v from 'valibot';
import { isFile } from '../../../lib/encoding/file-values.ts';
import { tableOptionsEntries } from '../../../data/text/table/options-schema.ts';
import type { TableOptions } from '../../../data/text/table/options.ts';
import { tablePartOf } from '../../../data/text/table/size-limit.ts';
import { badInput } from '../errors.ts';
import { isObjectRef } from './list-shared-files.ts';
import { objectIdOf } from '../storage/put-get-objects.ts';
import type { Inputs, ObjectRef } from '../../api/types.ts';
import { strictOptions } from '../../api/option.ts';

const optionsSchema = strictOptions(tableOptionsEntries);

/** @throws LullError 'bad-input' for invalid options, or a table that is neither text nor a file */
export async function readTableInput(
  { table, ...options }: Extract<Inputs, { table: unknown }>,
  get: (object: ObjectRef['object']) => Promise<Blob>,
): Promise<{ readonly source: Uint8Array | string; readonly options: TableOptions }> {
  const checked = v.safeParse(optionsSchema, options);
  if (!checked.success) throw badInput(checked.issues[0].message);
  if (typeof table !== 'string' && !isFile(table) && !isObjectRef(table))
    throw badInput('A table must be a File, a Blob, a string, or the result of put().');
  if (typeof table === 'string') return { source: table, options: checked.output };
  const file = await tablePartOf(isObjectRef(table) ? await get(objectIdOf(table)) : table);
  if ('message' in file) throw badInput(file.message);
  return { source: new Uint8Array(await file.arrayBuffer()), options: checked.output };
}
