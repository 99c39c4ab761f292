/** What a job's code may be written for: each has an engine in `worker/engines`. */
export const runtimes = ['js', 'python', 'wasi'] as const;
export type Runtime = (typeof runtimes)[number];

/** JavaScript and Python that mention `checkpoint` are taken to save their state. */
export const mentionsCheckpoint = (code: string): boolean => /\bcheckpoint\b/.test(code);
