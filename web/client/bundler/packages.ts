// Finds installed packages and their files.
import { host } from './host.ts';

export const isInNodeModules = (file: string): boolean => /[\\/]node_modules[\\/]/.test(file);

export const isFile = async (path: string): Promise<boolean> =>
  (await host.files.stat(path))?.isFile === true;

export const readText = async (file: string): Promise<string> =>
  new TextDecoder().decode(await host.files.read(file));

/** The package that contains `file`. */
export function packageOf(file: string): { name: string; folder: string } | undefined {
  const [folder, name] = /^.*[\\/]node_modules[\\/]((?:@[^\\/]+[\\/])?[^\\/]+)/.exec(file) ?? [];
  return folder === undefined ? undefined : { name: name!.replace('\\', '/'), folder };
}
