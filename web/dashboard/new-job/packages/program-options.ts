import type { JobSpec } from '../../../client/api/types.ts';
import { markSourceChecked } from '../../../client/api/checked-source.ts';
import { withFiles, type DraftFile } from '../draft/draft-files.ts';
import type { BundledDraft } from './bundle-draft.ts';
import { fileOptionsOf } from '../submit/resolve-files.ts';

/**
 * Returns the options that submit a draft's bundles and files.
 * @throws Error if the job would use packages that the user has not been shown
 */
export function programOptionsOf(
  { code, reduce, unlisted }: BundledDraft,
  files: readonly DraftFile[],
): Partial<JobSpec> {
  if (unlisted.length > 0)
    throw new Error(
      `Its code uses ${unlisted[0]}, which was not among the packages shown. The list is complete now: check it, and submit again.`,
    );
  if (code !== undefined) markSourceChecked(code.code);
  return {
    ...fileOptionsOf(withFiles(files, code?.assets ?? [])),
    ...(code && { code: code.code }),
    ...(reduce && { reduce: reduce.code }),
  };
}
