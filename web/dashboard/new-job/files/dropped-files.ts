// Collects dropped or chosen files with their relative paths.
import { isHiddenPath } from '../../../protocol/jobs/validate-shared-path.ts';
import { sharedFilesMax } from '../../../protocol/limits.ts';
import { chosenFiles, type PickedFile } from '../../components/choose-files.tsx';

/** Hidden files, caches and folder metadata, which are neither code nor input. */
export const isSystemPath = (path: string): boolean =>
  isHiddenPath(path) ||
  /(^|\/)(__pycache__|node_modules|lull-journal|Thumbs\.db|desktop\.ini)(\/|$)/.test(path);

/**
 * Must be called during the drop event, after which the browser clears the data.
 * @throws Error with a user-facing message
 */
export async function droppedFiles(
  { items, files }: DataTransfer,
  filesMax = sharedFilesMax,
): Promise<PickedFile[]> {
  const plain = chosenFiles(files);
  const entries = [...items]
    .map((item) => item.webkitGetAsEntry())
    .filter((entry) => entry !== null);
  if (!entries.some(isDirectory)) return plain;
  const found: PickedFile[] = [];
  for (const entry of entries) await collect(entry, found, filesMax);
  return found;
}

// Chromium has no globals for these classes, so `instanceof` would throw.
const isFile = (entry: FileSystemEntry): entry is FileSystemFileEntry => entry.isFile;
const isDirectory = (entry: FileSystemEntry): entry is FileSystemDirectoryEntry =>
  entry.isDirectory;

async function collect(
  entry: FileSystemEntry,
  found: PickedFile[],
  filesMax: number,
): Promise<void> {
  if (isSystemPath(entry.name)) return;
  if (isFile(entry)) {
    if (found.length === filesMax)
      throw new Error(
        `A job can have at most ${filesMax} files: choose those that it needs, or put them into one archive.`,
      );
    const file = await new Promise<File>((resolve, reject) => entry.file(resolve, reject));
    found.push({ path: entry.fullPath.slice(1), file });
  } else if (isDirectory(entry)) {
    const reader = entry.createReader();
    // `readEntries` returns at most 100 entries per call.
    for (;;) {
      const batch = await new Promise<FileSystemEntry[]>((resolve, reject) =>
        reader.readEntries(resolve, reject),
      );
      if (batch.length === 0) break;
      for (const each of batch) await collect(each, found, filesMax);
    }
  }
}
