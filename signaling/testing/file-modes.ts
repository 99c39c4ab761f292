import { stat } from 'node:fs/promises';

/** Windows has no such bits: there, the folder's access list keeps a user's files private. */
export const privateMode = process.platform === 'win32' ? 0o666 : 0o600;

export const modeOf = async (path: string): Promise<number> => (await stat(path)).mode & 0o777;
