// What files become that are dropped on the input, or chosen for it.
import { bytesOf } from './draft-files.ts';
import type { InputDraft } from './input-draft.ts';
import type { GivenFile } from './take-files.ts';

/** More are better one file, whose lines or pieces are the items. */
export const filesMax = 20_000;

const isTable = ({ file }: GivenFile) => /\.(?:csv|tsv|tab|xlsx|xlsm|xls)$/i.test(file.name);
/** What computers leave in folders. */
const isLitter = ({ file }: GivenFile) => /^\.|^(?:Thumbs\.db|desktop\.ini)$/.test(file.name);

/** Several files are items each, a table is one, and any other file is read by its lines or pieces. @throws Error with a sentence */
export async function chosenInput({ kind, itemFiles }: InputDraft, given: readonly GivenFile[]): Promise<Partial<InputDraft>> {
  const files = given.filter((each) => !isLitter(each));
  const [first] = files;
  if (first === undefined) throw new Error('There is no file in it.');
  if (kind === 'files' || files.length > 1) {
    // In the order that people count in: sample 2 before sample 10.
    const order = new Intl.Collator('en', { numeric: true });
    const added = files.toSorted((a, b) => order.compare(a.path, b.path)).map(({ file }) => file);
    const isNew = (file: File) =>
      !itemFiles.some((each) => each.name === file.name && each.size === file.size && each.lastModified === file.lastModified);
    return { kind: 'files', itemFiles: [...itemFiles, ...added.filter(isNew)] };
  }
  if (kind !== 'table' && !isTable(first)) return { kind: 'file', file: first.file };
  return { kind: 'table', tableFile: { name: first.file.name, bytes: await bytesOf(first.file) }, tableOptions: {} };
}
