// The line that Lull adds to the log of an item that has resumed.
const prefix = 'Resumed from a checkpoint after ';

export const resumeNotice = (history: string): string => `${prefix}${history}.`;

/** The first line that may be a warning. */
export const firstOutputIn = (logs: readonly string[] = []): string | undefined =>
  logs.find((line) => !line.startsWith(prefix));
