// Converts a draft to plain data that refers to its files, and back.
import { readDownload } from '../../../../data/text/json/downloaded-results.ts';
import { textIn } from '../../../../data/text/split-lines.ts';
import { readFileBytes } from '../../../sources/read-file-bytes.ts';
import { emptyDraft, type Draft } from '../draft.ts';
import { itemPaths, type DraftFile } from '../draft-files.ts';
import { chosenFilesOf, type InputKind } from '../input-draft.ts';

interface FileRef extends Pick<File, 'name' | 'type' | 'size' | 'lastModified'> {
  readonly id: string;
  /** Where in a chosen folder an item's file was. */
  readonly path?: string | undefined;
}

type FileFields = 'file' | 'tableFile' | 'download' | 'itemFiles' | 'files';

export interface PackedDraft extends Omit<Draft, FileFields> {
  readonly file: FileRef | null;
  readonly tableFile: FileRef | null;
  readonly download: FileRef | null;
  readonly itemFiles: readonly FileRef[];
  readonly files: readonly (Omit<DraftFile, 'from'> & { readonly from: FileRef | string | null })[];
}

/** A file keeps its id while it is in memory, so that it is copied only once. */
const ids = new WeakMap<File, string>();
const tableFiles = new WeakMap<NonNullable<Draft['tableFile']>, File>();

function fileOfTable(table: NonNullable<Draft['tableFile']>): File {
  if (!tableFiles.has(table)) tableFiles.set(table, new File([table.bytes], table.name));
  return tableFiles.get(table)!;
}

/** `files` has the draft's local files by their ids. */
export function packDraft(draft: Draft): { packed: PackedDraft; files: Map<string, File> } {
  const files = new Map<string, File>();
  const refOf = (file: File): FileRef => {
    const { name, type, size, lastModified } = file;
    const id = ids.get(file) ?? crypto.randomUUID();
    ids.set(file, id);
    files.set(id, file);
    return { id, name, type, size, lastModified, path: itemPaths.get(file) };
  };
  const packed: PackedDraft = {
    ...draft,
    file: draft.file && refOf(draft.file),
    tableFile: draft.tableFile && refOf(fileOfTable(draft.tableFile)),
    download: draft.download && refOf(draft.download.file),
    itemFiles: draft.itemFiles.map(refOf),
    files: draft.files.map(({ from, ...file }) => ({
      ...file,
      from: from instanceof File ? refOf(from) : from,
    })),
  };
  return { packed, files };
}

/** A file that `contents` lacks, or has only in part, keeps its name and must be chosen again. */
export async function unpackDraft(
  part: Partial<PackedDraft>,
  contents: ReadonlyMap<string, Blob>,
): Promise<Draft> {
  const packed = { ...packDraft(emptyDraft).packed, ...part };
  const fileOf = ({ id, name, size, path, ...options }: FileRef): File | null => {
    const content = contents.get(id) ?? new Blob();
    if (content.size !== size) return null;
    const file = new File([content], name, options);
    ids.set(file, id);
    if (path !== undefined) itemPaths.set(file, path);
    return file;
  };
  const missing = { ...packed.missing };
  const inputOf = (kind: InputKind, ...refs: readonly (FileRef | null)[]): File[] => {
    const chosen = refs.filter((ref) => ref !== null);
    const files = chosen.map(fileOf);
    if (files.every((file) => file !== null)) return files;
    missing[kind] = chosenFilesOf(chosen);
    return [];
  };
  const [table] = inputOf('table', packed.tableFile);
  const tableFile = table && { name: table.name, bytes: await readFileBytes(table) };
  if (tableFile) tableFiles.set(tableFile, table);
  const [download] = inputOf('download', packed.download);
  return {
    ...packed,
    file: inputOf('file', packed.file)[0] ?? null,
    tableFile: tableFile ?? null,
    download: download
      ? { file: download, ...readDownload(textIn(await readFileBytes(download)), download.name) }
      : null,
    itemFiles: inputOf('files', ...packed.itemFiles),
    files: packed.files.map(({ from, ...file }) => ({
      ...file,
      from: from === null || typeof from === 'string' ? from : fileOf(from),
    })),
    missing,
  };
}
