import { expect, test } from 'vitest';
import type { SharedFileInput } from './list-shared-files.ts';
import { looseObjects, packedObjects } from './pack-shared-files.ts';

function filesOf(count: number, mebibytes: number): SharedFileInput[] {
  const data = new Uint8Array(mebibytes * 2 ** 20);
  return Array.from({ length: count }, (_, n) => ({ role: 'data', path: `${n}`, data }));
}
const rolesOf = (...args: Parameters<typeof packedObjects>) =>
  packedObjects(...args).map(({ role }) => role);

test('only many files, or a large folder, are packed', () => {
  expect(rolesOf(filesOf(500, 0))).toHaveLength(500);
  expect(rolesOf(filesOf(20, 4))).toHaveLength(20);
  expect(rolesOf(filesOf(501, 0))).toEqual(['listing', 'pack']);
  expect(rolesOf(filesOf(21, 4))).toEqual(['listing', 'pack', 'pack']);
});

test('a layer module stays an object of its own', () => {
  expect(rolesOf(filesOf(600, 0), ['7'])).toEqual(['data', 'listing', 'pack']);
});

test('more objects than a manifest can list are refused', () => {
  expect(() => packedObjects(filesOf(8_000, 4))).toThrow('need 501 objects');
  expect(() => looseObjects(filesOf(501, 0))).toThrow('need 501 objects');
});
