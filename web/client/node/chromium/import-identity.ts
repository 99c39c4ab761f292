// Imports an identity into a browser profile as a user would: by its recovery phrase, on the
// Settings page.
import { entropyToMnemonic } from '@scure/bip39';
import { wordlist } from '@scure/bip39/wordlists/english.js';
import { bytesOfHex } from '../../../lib/bytes/bytes.ts';
import type { Profile } from './profile.ts';

export async function importIdentityIntoProfile(
  profile: Profile,
  origin: string,
  secret: string,
): Promise<void> {
  const page = await profile.tab(`${origin}/settings`);
  await page
    .getByLabel('Phrase', { exact: true })
    .fill(entropyToMnemonic(bytesOfHex(secret), wordlist));
  await page.getByRole('button', { name: 'Bring in' }).click();
  const become = page.getByRole('dialog').getByRole('button', { name: 'Become' });
  const name = (await become.innerText()).replace('Become ', '');
  await become.click();
  await page.getByRole('heading', { level: 1, name: `You are ${name}` }).waitFor();
  // The next tab must become the profile's leader tab.
  await page.goto('about:blank');
}
