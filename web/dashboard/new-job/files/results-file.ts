// Opens a download of a job's results as the form's input.
import {
  mayBeDownload,
  readDownload,
  readJsonDownload,
  type DownloadedResults,
} from '../../../data/text/json/downloaded-results.ts';
import { textIn } from '../../../data/text/split-lines.ts';
import { readFileBytes } from '../../sources/read-file-bytes.ts';
import type { InputDraft } from '../draft/input-draft.ts';

/** The size of a download is limited, because it is parsed as one string on the page's thread. */
const downloadMiBMax = 256;
const headBytes = 256;

const asInput = (
  file: File,
  read: DownloadedResults | undefined,
): Partial<InputDraft> | undefined => read && { kind: 'download', download: { file, ...read } };

async function textOf(file: File): Promise<string> {
  if (file.size > downloadMiBMax * 2 ** 20)
    throw new Error(
      `${file.name} is too large: a download may have at most ${downloadMiBMax} MiB. Press “Use as input” on the job’s page instead.`,
    );
  return textIn(await readFileBytes(file));
}

/** Reads a file that the user has said is a download. @throws Error with a user-facing message */
export const inputFromDownload = async (file: File): Promise<Partial<InputDraft>> =>
  asInput(file, readDownload(await textOf(file), file.name))!;

/**
 * Reads the file as input if it is a JSON download, and otherwise returns undefined. NDJSON is not
 * recognised, because its lines are items too.
 * @throws Error with a user-facing message
 */
export async function inputIfDownload(file: File): Promise<Partial<InputDraft> | undefined> {
  const head = new TextDecoder().decode(await readFileBytes(file, 0, headBytes));
  return mayBeDownload(head) ? asInput(file, readJsonDownload(await textOf(file))) : undefined;
}

/**
 * Reads pasted text as input if it is a JSON download, and otherwise returns undefined.
 * @throws Error with a user-facing message
 */
export const inputIfPasted = (text: string): Partial<InputDraft> | undefined =>
  mayBeDownload(text)
    ? asInput(new File([text], 'the pasted text'), readJsonDownload(text))
    : undefined;
