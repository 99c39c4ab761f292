import { expect, test } from 'vitest';
import { platformName, platforms, platformTag } from './platforms.ts';

const tagOf = (name: string, ...binaries: Buffer[]) =>
  platformTag(
    platforms.find((platform) => platformName(platform) === name)!,
    binaries,
  );
const elf = (...symbols: string[]) => Buffer.from(`\0${symbols.join('\0')}\0`);

/** Builds a Mach-O file of a header, a command of another kind, and LC_BUILD_VERSION. */
function machO(major: number, minor: number): Buffer {
  const words = [
    0xfeedfacf,
    0,
    0,
    0,
    2,
    0,
    0,
    0,
    0x19,
    12,
    0,
    0x32,
    16,
    1,
    (major << 16) | (minor << 8),
  ];
  return Buffer.from(new Uint32Array(words).buffer);
}

test('a tag names the oldest system that loads every binary', () => {
  const [older, newer] = [elf('GLIBC_2.4', 'GLIBC_2.30', 'GLIBCXX_3.4.29'), elf('GLIBC_2.34')];
  expect(tagOf('linux-x64-gnu', older)).toBe('manylinux_2_30_x86_64');
  expect(tagOf('linux-arm64-gnu', newer, older)).toBe('manylinux_2_34_aarch64');
  expect(tagOf('darwin-x64', machO(10, 15), machO(10, 9))).toBe('macosx_10_15_x86_64');
  expect(tagOf('darwin-arm64', machO(11, 0), machO(13, 5))).toBe('macosx_14_0_arm64');
  expect(tagOf('darwin-arm64', machO(14, 0))).toBe('macosx_14_0_arm64');
});

test('no two platforms share a tag', () => {
  const binary = Buffer.concat([machO(14, 0), elf('GLIBC_2.30')]);
  expect(new Set(platforms.map((platform) => platformTag(platform, [binary]))).size).toBe(8);
});
