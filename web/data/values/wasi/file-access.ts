// What the programs of an item did that only the submitter can judge, because it depends on the
// files that were not sent. web/client/node/check-file-access.ts compares it with the disk.

/** Paths are relative to the donor's working folder, and may begin with `../`. */
export interface FileAccess {
  /** The files and folders that a program looked for in vain. */
  readonly missing: readonly string[];
  /**
   * The folders that a program listed, each with the names in it, or with their number if they are
   * many. Hidden names are left out.
   */
  readonly listed: readonly (readonly [folder: string, names: readonly string[] | number])[];
  /** The inputs that a program removed or renamed. */
  readonly removed: readonly string[];
}

export const missingFilesMax = 10_000;

export const isHiddenName = (name: string): boolean => name.startsWith('.');
