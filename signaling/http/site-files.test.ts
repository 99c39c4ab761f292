import { describe, expect, test } from 'vitest';
import { loadSite } from './site-files.ts';
import { makeSite } from '../testing/server-under-test.ts';

describe('the built site', () => {
  test('has a version that changes with any content or name, and with nothing else', async () => {
    const version = async (files: Record<string, string>) => {
      const site = await makeSite(files);
      const { version: is } = await loadSite(site.directory, 1_000);
      await site.remove();
      return is;
    };
    const first = await version({ 'index.html': 'a', 'b.js': 'b' });
    expect(await version({ 'b.js': 'b', 'index.html': 'a' })).toBe(first);
    expect(await version({ 'index.html': 'a', 'b.js': 'c' })).not.toBe(first);
    expect(await version({ 'index.html': 'a', 'c.js': 'b' })).not.toBe(first);
  });

  test('is refused when it is missing or too large', async () => {
    await expect(loadSite('/nowhere', 1_000)).rejects.toThrow(
      'There is no built site in /nowhere.',
    );
    const site = await makeSite({ 'index.html': 'x'.repeat(2_000) });
    await expect(loadSite(site.directory, 1_000)).rejects.toThrow('larger than 1000 bytes');
    await site.remove();
  });
});
