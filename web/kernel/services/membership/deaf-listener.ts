import type { DirectoryListener } from '../../../platform/ports.ts';

const ignore = () => undefined;

/** The listener of a tab that joins the directory but has nothing to do with the others there. */
export const deafListener: DirectoryListener = {
  welcome: ignore,
  moved: ignore,
  around: ignore,
  joined: ignore,
  left: ignore,
  state: ignore,
};
