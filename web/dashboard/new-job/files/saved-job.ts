import { textIn } from '../../../data/text/split-lines.ts';
import type { PickedFile } from '../../components/choose-files.tsx';
import { readFileBytes } from '../../sources/read-file-bytes.ts';
import { draftFromText } from '../draft/draft-serialization.ts';
import type { Draft } from '../draft/draft.ts';
import { withEdit } from '../draft/input-draft.ts';
import { inputIfDownload } from './results-file.ts';

const headBytes = 256;

/**
 * Returns the draft that a saved job or a download of results opens as, and undefined for any other
 * files. @throws Error with a user-facing message
 */
export async function draftIfSaved(
  draft: Draft,
  [first, ...others]: readonly PickedFile[],
): Promise<{ draft: Draft; from: string } | undefined> {
  if (first === undefined || others.length > 0 || !/\.json$/i.test(first.path)) return undefined;
  const { file } = first;
  const input = await inputIfDownload(file);
  if (input !== undefined)
    return { draft: withEdit(draft, input), from: `The results in ${file.name} are the input.` };
  const head = new TextDecoder().decode(await readFileBytes(file, 0, headBytes));
  if (!/\.lull\b/i.test(file.name) && !/"lull"\s*:\s*"job"/.test(head)) return undefined;
  return {
    draft: draftFromText(textIn(await readFileBytes(file))),
    from: `Opened from ${file.name}.`,
  };
}
