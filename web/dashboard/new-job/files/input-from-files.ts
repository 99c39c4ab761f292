// Turns files that are dropped on the input field, or chosen for it, into an input.
import { tablePartOf } from '../../../data/text/table/size-limit.ts';
import type { PickedFile } from '../../components/choose-files.tsx';
import { readFileBytes } from '../../sources/read-file-bytes.ts';
import { isSystemPath } from './dropped-files.ts';
import { inputFromDownload, inputIfDownload } from './results-file.ts';
import { itemPaths } from '../draft/draft-files.ts';
import type { InputDraft } from '../draft/input-draft.ts';

/** Larger inputs should be one file, split into lines or chunks. */
export const filesMax = 20_000;

/** Adds the files that are new. If two have one name, the added ones are named by their paths. */
function withFiles(earlier: readonly File[], picked: readonly PickedFile[]): File[] {
  const keyOf = (file: File, path = itemPaths.get(file) ?? file.name) =>
    `${file.size} ${file.lastModified} ${path}`;
  const known = new Set(earlier.map((file) => keyOf(file)));
  const added = picked.filter(({ file, path }) => !known.has(keyOf(file, path)));
  const names = [...earlier, ...added.map(({ file }) => file)].map(({ name }) => name);
  const haveTwins = new Set(names).size < names.length;
  const named = added.map(({ file, path }) => {
    const { type, lastModified } = file;
    const item = haveTwins ? new File([file], path, { type, lastModified }) : file;
    itemPaths.set(item, path);
    return item;
  });
  return [...earlier, ...named];
}

const isTable = ({ file }: PickedFile) => /\.(?:csv|tsv|tab|xlsx|xlsm|xls)$/i.test(file.name);

/**
 * Several files become one item each, a table one item per row, a JSON download one per result, and
 * any other file is split into lines or chunks.
 * @throws Error with a user-facing message
 */
export async function inputFromFiles(
  { kind, itemFiles, missing, tableOptions }: InputDraft,
  picked: readonly PickedFile[],
): Promise<Partial<InputDraft>> {
  const files = picked.filter(({ file }) => !isSystemPath(file.name));
  const [first] = files;
  if (first === undefined) throw new Error('The selection contains no usable files.');
  if (kind === 'files' || files.length > 1) {
    // Natural order: "sample 2" before "sample 10".
    const order = new Intl.Collator('en', { numeric: true });
    const sorted = files.toSorted((a, b) => order.compare(a.path, b.path));
    return { kind: 'files', itemFiles: withFiles(itemFiles, sorted) };
  }
  if (kind === 'download' && !isTable(first)) return inputFromDownload(first.file);
  const download = kind === 'file' ? undefined : await inputIfDownload(first.file);
  if (download !== undefined) return download;
  if (kind !== 'table' && !isTable(first)) return { kind: 'file', file: first.file };
  const { name } = first.file;
  const part = await tablePartOf(first.file);
  if ('message' in part) throw new Error(`${name}: ${part.message}`);
  const bytes = await readFileBytes(new File([part], name));
  // The choices in a saved job apply only to the file that they were made for.
  const isAwaited = missing.table?.name === name && missing.table.bytes === bytes.length;
  return { kind: 'table', tableFile: { name, bytes }, tableOptions: isAwaited ? tableOptions : {} };
}
