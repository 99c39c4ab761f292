// The platforms for which both native modules have a binary, and the wheel tag that a binary needs.

export interface Platform {
  readonly os: 'linux' | 'darwin' | 'win32';
  readonly cpu: 'x64' | 'arm64';
  readonly abi?: 'gnu' | 'musl' | 'msvc';
}

const systems: readonly Omit<Platform, 'cpu'>[] = [
  { os: 'linux', abi: 'gnu' },
  { os: 'linux', abi: 'musl' },
  { os: 'darwin' },
  { os: 'win32', abi: 'msvc' },
];

export const platforms: readonly Platform[] = systems.flatMap((system) =>
  (['x64', 'arm64'] as const).map((cpu) => ({ ...system, cpu })),
);

/** The platform's name in node-datachannel's packages, such as `linux-x64-gnu`. */
export const platformName = ({ os, cpu, abi }: Platform): string =>
  [os, cpu, abi ?? []].flat().join('-');

type Version = readonly [major: number, minor: number];

const newest = (versions: readonly Version[]): Version =>
  versions.toSorted((a, b) => a[0] - b[0] || a[1] - b[1]).at(-1)!;

/** The platform tag (PEP 425) of the oldest system that loads all of `binaries`. */
export function platformTag({ os, cpu, abi }: Platform, binaries: readonly Buffer[]): string {
  if (os === 'win32') return cpu === 'x64' ? 'win_amd64' : 'win_arm64';
  if (os === 'darwin') {
    const [major, minor] = newest(binaries.map(macosMinimum));
    // Since macOS 11, installers know only whole versions.
    const version = major < 11 ? `${major}_${minor}` : `${major + Math.sign(minor)}_0`;
    return `macosx_${version}_${cpu === 'x64' ? 'x86_64' : 'arm64'}`;
  }
  const machine = cpu === 'x64' ? 'x86_64' : 'aarch64';
  if (abi === 'musl') return `musllinux_1_2_${machine}`;
  return `manylinux_${newest(binaries.flatMap(glibcVersions)).join('_')}_${machine}`;
}

/** Returns the versions of the glibc symbols that an ELF file uses. */
const glibcVersions = (binary: Buffer): Version[] =>
  [...binary.toString('latin1').matchAll(/\0GLIBC_(\d+)\.(\d+)/g)].map(([, major, minor]) => [
    Number(major),
    Number(minor),
  ]);

// These offsets are from <mach-o/loader.h>.
const [commandCountAt, firstCommandAt] = [16, 32];
/** Where the minimum version is in LC_BUILD_VERSION and in LC_VERSION_MIN_MACOSX. */
const versionOffsets = new Map([
  [0x32, 12],
  [0x24, 8],
]);

function macosMinimum(binary: Buffer): Version {
  let at = firstCommandAt;
  for (let left = binary.readUInt32LE(commandCountAt); left > 0; left--) {
    const offset = versionOffsets.get(binary.readUInt32LE(at));
    if (offset !== undefined)
      return [binary.readUInt16LE(at + offset + 2), binary.readUInt8(at + offset + 1)];
    at += binary.readUInt32LE(at + 4);
  }
  throw new Error('A binary for macOS names no minimum version.');
}
