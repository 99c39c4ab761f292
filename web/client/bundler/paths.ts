// The paths of the host's files, which have backslashes on Windows.
import { host } from './host.ts';

export const basename = (path: string): string => host.paths.basename(path);
export const dirname = (path: string): string => host.paths.dirname(path);
export const extname = (path: string): string => host.paths.extname(path);
export const join = (...parts: string[]): string => host.paths.join(...parts);
export const relative = (from: string, to: string): string => host.paths.relative(from, to);

/** The path has slashes on every system. */
export const pathFrom = (folder: string, file: string): string =>
  relative(folder, file).replaceAll(host.paths.sep, '/');
