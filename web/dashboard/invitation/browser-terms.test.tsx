import { expect, test } from 'vitest';
import { TestNetwork } from '../../client/sdk/testing/test-network.ts';
import type { Invitation } from '../sources/profile-source.ts';
import type { WasmSource } from '../sources/wasm-source.ts';
import { openPage, publicProfile } from '../testing/test-page.ts';

const invitation: Invitation = {
  kind: 'invite',
  network: { name: 'Lab', key: 'a'.repeat(64), network: 'lab', cause: { from: '', purpose: '' } },
  known: false,
  inUse: false,
  isNewcomer: true,
  machine: { cores: 8, memoryMiB: 8_192 },
};

test.each([
  ['polls', 'lab', /Python and compiled programs.*experimental in Safari/, true],
  ['none', 'lab', /Only JavaScript, because this browser cannot stop Python.*Chrome/, false],
  ['polls', 'another', /Only JavaScript, until you allow Python.*Chrome/, false],
] as const)(
  'in Safari with %s, allowed in %s, an invitation says %s',
  async (method, allowedIn, text, downloads) => {
    const net = await TestNetwork.open('invitation', { groups: 1, size: 1 });
    const base = publicProfile(net.tabs[0]!);
    const profile = { ...base, invite: { ...base.invite, state: () => invitation } };
    let isTested = false;
    const listeners = new Set<() => void>();
    const wasm: WasmSource = {
      isAllowed: (network) => network === allowedIn,
      allow: () => undefined,
      async stopMethod() {
        isTested = true;
        for (const listener of listeners) listener();
      },
      knownStopMethod: () => (isTested ? method : undefined),
      subscribe(listener) {
        listeners.add(listener);
        return () => listeners.delete(listener);
      },
    };
    const page = openPage(net, net.tabs[0]!, '/', { profile, wasm });
    await page.shows(text);
    expect(page.text.includes('Python, about')).toBe(downloads);
  },
);
