// The input section of a saved draft. File contents are not included.
import * as v from 'valibot';
import { tableOptionsEntries } from '../../../data/text/table/options-schema.ts';
import { emptyInput, hasText, inputKinds, localFilesOf, type InputDraft } from './input-draft.ts';

export const savedInputSchema = v.strictObject({
  kind: v.picklist(inputKinds),
  text: v.optional(v.pipe(v.string(), v.maxLength(16_000_000)), ''),
  split: v.optional(v.picklist(['lines', 'chunks']), 'lines'),
  chunkKiB: v.optional(v.pipe(v.string(), v.maxLength(12)), '64'),
  /** A local file that has to be chosen again. */
  file: v.optional(
    v.strictObject({ name: v.pipe(v.string(), v.maxLength(2_000)), bytes: v.number() }),
  ),
  table: v.optional(v.strictObject(tableOptionsEntries), {}),
});

/** Leaves out what the form hides: the other input types, and rows that a file has replaced. */
export function savedInput(draft: InputDraft): v.InferInput<typeof savedInputSchema> {
  const { kind, text, split, chunkKiB, tableOptions } = draft;
  const file = localFilesOf(draft);
  return {
    kind,
    ...(file === undefined ? hasText(kind) && { text: text[kind] } : { file }),
    ...((kind === 'file' || kind === 'object') && { split, chunkKiB }),
    ...(kind === 'table' &&
      Object.keys(tableOptions).length > 0 && {
        table: tableOptions as v.InferInput<typeof savedInputSchema>['table'],
      }),
  };
}

export const inputFromSaved = ({
  kind,
  text,
  table,
  file,
  ...rest
}: v.InferOutput<typeof savedInputSchema>): InputDraft => ({
  ...emptyInput,
  ...rest,
  kind,
  tableOptions: table,
  missing: file === undefined ? {} : { [kind]: file },
  text: hasText(kind) ? { ...emptyInput.text, [kind]: text } : emptyInput.text,
});
