// Decides how many sandboxes stay open, so that jobs that take turns do not start an interpreter for
// every part. They must also fit in the donor's memory (shared-memory.ts).

const sandboxesPerWorker = 3;
/** Half of the frames that a tab can have. */
const sandboxesMax = 32;

export const openSandboxesMax = (workers: number): number =>
  Math.max(workers, Math.min(sandboxesPerWorker * workers, sandboxesMax));
