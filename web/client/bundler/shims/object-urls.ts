// `URL.createObjectURL`, whose URLs only the other shims understand.
import { base } from './files.ts';

export const blobs = new Map<string, Blob>();
/** The names of the scripts that were fetched, by their texts. */
export const fetchedScripts = new Map<string, string>();
let count = 0;

Object.assign(URL, {
  createObjectURL(blob: Blob): string {
    const url = `blob:${base.origin}/${count++}`;
    blobs.set(url, blob);
    return url;
  },
  revokeObjectURL: (url: string) => void blobs.delete(url),
});
