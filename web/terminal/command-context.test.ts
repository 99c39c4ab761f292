import { inspect } from 'node:util';
import { expect, test, vi } from 'vitest';
import { followInvite } from '../client/node/chromium/follow-invite.ts';
import type { Profile } from '../client/node/chromium/profile.ts';
import { parseSiteUrl } from '../client/node/site.ts';
import { stderrReporter } from './command-context.ts';

const key = 'ab'.repeat(32);

test.each([
  [`lab.example/#join=${key}&name=Lab`, 'lab.example/#join=***&name=Lab'],
  [`lab.example/%23join%3D${key.slice(9)}`, 'lab.example/%23join%3D***'],
  [`#team=${key}`, '#team=***'],
  [`/apps/${key}#credential=lullkey_${key}`, `/apps/${key}#credential=lullkey_***`],
  ['htp://lull:token@localhost', 'htp://***@localhost'],
])('neither the command line nor an error repeats the secret in %s', (text, shown) => {
  const write = vi.fn<(text: string) => void>();
  stderrReporter({ stderr: { write } as unknown as NodeJS.WriteStream })(text);
  expect(write).toHaveBeenCalledWith(`lull: ${shown}\n`);
  expect(() => parseSiteUrl(text)).toThrow(`"${shown}"`);
});

test("a browser's failure to open an invite does not repeat its key", async () => {
  const goto = (url: string) => Promise.reject(new Error(`net::ERR_CONNECTION_REFUSED at ${url}`));
  const profile = { context: { newPage: async () => ({ goto }) } } as unknown as Profile;
  const shown = await followInvite(profile, `http://localhost/#join=${key}`).catch(inspect);
  expect(shown).toContain('REFUSED');
  expect(shown).not.toContain(key);
});
