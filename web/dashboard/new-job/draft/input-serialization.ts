// The input section of a saved draft. File contents are not included.
import * as v from 'valibot';
import { tableOptionsEntries } from '../../../data/text/table/options-schema.ts';
import { emptyInput, hasText, inputKinds, type InputDraft } from './input-draft.ts';

export const savedInputSchema = v.strictObject({
  kind: v.picklist(inputKinds),
  text: v.optional(v.pipe(v.string(), v.maxLength(16_000_000)), ''),
  split: v.optional(v.picklist(['lines', 'chunks']), 'lines'),
  chunkKiB: v.optional(v.pipe(v.string(), v.maxLength(12)), '64'),
  table: v.optional(v.strictObject(tableOptionsEntries), {}),
});

export const savedInput = ({
  kind,
  text,
  split,
  chunkKiB,
  tableOptions,
}: InputDraft): v.InferInput<typeof savedInputSchema> => ({
  kind,
  ...(hasText(kind) && { text: text[kind] }),
  ...((kind === 'file' || kind === 'object') && { split, chunkKiB }),
  ...(kind === 'table' &&
    Object.keys(tableOptions).length > 0 && {
      table: tableOptions as v.InferInput<typeof savedInputSchema>['table'],
    }),
});

export const inputFromSaved = ({
  kind,
  text,
  table,
  ...rest
}: v.InferOutput<typeof savedInputSchema>): InputDraft => ({
  ...emptyInput,
  ...rest,
  kind,
  tableOptions: table,
  text: hasText(kind) ? { ...emptyInput.text, [kind]: text } : emptyInput.text,
});
