import { fileURLToPath } from 'node:url';

/** A path below dist/. This module is built into dist/terminal. */
export const builtFile = (path: string): string =>
  fileURLToPath(new URL(`../${path}`, import.meta.url));
