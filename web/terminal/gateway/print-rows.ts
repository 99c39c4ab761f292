// Implements `lull rows`. A row takes the same steps as on its way to a donor, so that its values,
// warnings and errors are the same.
import { text } from 'node:stream/consumers';
import { packTable } from '../../../worker/codec/pack-table-pages.ts';
import { badInput } from '../../client/sdk/errors.ts';
import { readTableInput } from '../../client/sdk/inputs/table-input.ts';
import { tagged } from '../../data/text/json/typed-json.ts';
import { toJson } from '../../data/values/write-json.ts';
import { decodeItemForPython } from '../../data/values/python/decode-item.ts';
import { slicePacked, unpack } from '../../lib/bytes/packed-list.ts';
import type { CommandContext } from '../command-context.ts';
import { parseBody } from './parse-job-request.ts';

const pageBytes = 1024 * 1024;

/** A zero loses its sign, as it does in Pyodide on donors. */
const asOnDonors = (value: unknown) => (value === 0 ? 0 : tagged(value));

const lineOf = (value: unknown) => `${toJson(value, { replace: asOnDonors })}\n`;

export async function printRows({ stdin, stdout }: CommandContext): Promise<void> {
  const inputs = (parseBody(await text(stdin)) ?? {}) as Parameters<typeof readTableInput>[0];
  const { source, options } = await readTableInput(inputs, () =>
    Promise.reject(badInput('A stored table cannot be read without a site.')),
  );
  const table = await packTable(source, options, pageBytes, Infinity);
  if ('message' in table) throw badInput(table.message);
  await stdout.write(lineOf(table.notes));
  for (const { page, items } of table.pages) {
    const packed = unpack(page)!;
    const rowAt = (at: number) => decodeItemForPython(slicePacked(packed, at, at + 1).bytes);
    await stdout.write(Array.from({ length: items }, (_, at) => lineOf(rowAt(at))).join(''));
  }
}
