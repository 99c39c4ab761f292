// Validates the path of a shared file: relative to the working folder, and the same on every
// machine.

export const sharedPathCharsMax = 250;

/** Each part is a name, neither '.' nor '..'. */
export const isSharedPath = (path: string): boolean =>
  path.length > 0 &&
  path.length <= sharedPathCharsMax &&
  path.split('/').every((part) => part !== '' && part !== '.' && part !== '..' && isPlain(part));

const isPlain = (part: string) => !/[\\\p{Cc}]/u.test(part);

/** Whether the file, or a folder on the way to it, starts with a dot. */
export const isHiddenPath = (path: string): boolean => `/${path}`.includes('/.');
