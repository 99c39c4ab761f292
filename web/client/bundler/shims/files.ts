// The job's shared files, for the other shims. Shims are bundled with a job and run as its own
// code, so they give it no extra access.

/** Provided by worker/engines/js.ts. */
type ReadSharedFile = (path: string) => Promise<Uint8Array<ArrayBuffer>> | undefined;

/** Where code for browsers finds itself. Code for Node gets `file:` URLs of the same paths. */
export const base = new URL('https://job.invalid/job.mjs');

/** Files that were read before the job's own code, which may then read them synchronously. */
export const preloaded = new Map<string, Uint8Array>();

export const readShared: ReadSharedFile = (path) => {
  const read = Reflect.get(globalThis, Symbol.for('lull.readSharedFile')) as
    | ReadSharedFile
    | undefined;
  if (read === undefined)
    throw new TypeError("This donor's Lull is too old for this job. Update the site or reload it.");
  return read(path);
};

export async function preload(paths: readonly string[]): Promise<void> {
  await Promise.all(paths.map(async (path) => preloaded.set(path, (await readShared(path))!)));
}

export const fileUrlOf = (absolutePath: string): URL =>
  new URL(
    `file://${encodeURI(absolutePath).replaceAll(/[?#]/g, encodeURIComponent).replaceAll('~', '%7E')}`,
  );

export const pathOf = (url: URL): string => decodeURIComponent(url.pathname.slice(1));

export const noSuchFile = (path: string): string =>
  `The job has no file "${path}". Add it to the job's shared files.`;
