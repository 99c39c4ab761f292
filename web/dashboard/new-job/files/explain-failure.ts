import { userMessageOf } from '../../shell/deps.ts';
import { readFileBytes } from '../../sources/read-file-bytes.ts';
import { activeFilesOf, type Draft } from '../draft/draft.ts';

/**
 * Returns the message for a failure to try or submit the draft. If one of its files has changed on
 * disk, that is the cause, but the browser's own error does not say which file it was.
 */
export async function explainFailure(error: unknown, draft: Draft): Promise<string> {
  const { kind, file, itemFiles } = draft;
  const files = [
    ...activeFilesOf(draft).map(({ from }) => from),
    ...(kind === 'file' ? [file] : kind === 'files' ? itemFiles : []),
  ];
  try {
    for (const each of files) if (each instanceof File) await readFileBytes(each, 0, 1);
    return userMessageOf(error);
  } catch (unreadable) {
    return userMessageOf(unreadable);
  }
}
