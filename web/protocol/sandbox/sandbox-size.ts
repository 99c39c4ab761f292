// How much of the donor's memory limit a sandbox takes.
import type { ListedFile, SandboxJob } from './sandbox-types.ts';

/** A Worker and its engine, without what it reports. */
const engineMiB = 64;
/** Wheels become compiled code and small files, which a Worker cannot measure. */
const wheelExpansion = 4;
/** WebKit compiles each sandbox's modules anew, and needs this much more for their code. */
const webKit = { pythonMiB: 192, codeExpansion: 32 };

const isWheel = ({ role }: ListedFile) => role === 'package';
const isCode = ({ role }: ListedFile) =>
  role === 'package' || role === 'program' || role === 'stoppable';

export function sandboxMiB(
  { runtime, shared = [] }: Pick<SandboxJob, 'runtime' | 'shared'>,
  reportedBytes: number,
  isWebKit: boolean,
): number {
  const bytesOf = (matches: (file: ListedFile) => boolean) =>
    shared.filter(matches).reduce((sum, { bytes }) => sum + bytes, 0);
  const usualMiB = engineMiB + (reportedBytes + wheelExpansion * bytesOf(isWheel)) / 2 ** 20;
  if (!isWebKit) return Math.ceil(usualMiB);
  const codeMiB = (webKit.codeExpansion * bytesOf(isCode)) / 2 ** 20;
  return Math.ceil(usualMiB + codeMiB + (runtime === 'python' ? webKit.pythonMiB : 0));
}
