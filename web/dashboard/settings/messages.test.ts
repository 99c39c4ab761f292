import { expect, test } from 'vitest';
import { nameOf } from '../../lib/identity/generated-names.ts';
import { otherNetworkHint, networkDisplayName } from '../formatting/network-names.ts';
import { identitySwitchMessages, settingsPageHeading, networkSwitchMessages } from './messages.ts';

const network = { network: 'abcdef01'.repeat(8), key: '00'.repeat(32), name: 'Class 10b' };

test('a network is shown by its name, or else by its id', () => {
  expect([
    networkDisplayName(null),
    networkDisplayName(network),
    networkDisplayName({ ...network, name: '' }),
  ]).toEqual(['the public network', 'Class 10b', 'network abcdef01']);
});

test('the heading names the identity and the network', () => {
  expect([
    settingsPageHeading(null, null),
    settingsPageHeading('calm otter', null),
    settingsPageHeading('calm otter', network),
  ]).toEqual([
    'This browser is in the public network',
    'You are calm otter, in the public network',
    'You are calm otter, in Class 10b',
  ]);
});

test('switching identity explains what happens to the old jobs and key', () => {
  const [from, to] = ['12'.repeat(32), '34'.repeat(32)] as const;
  expect(identitySwitchMessages(from, to, 0)[0]).toContain(`reload as ${nameOf(to)}`);
  expect(identitySwitchMessages(from, to, 0)[1]).toContain(
    `Jobs of ${nameOf(from)} and their results stay in the network as before`,
  );
  expect(identitySwitchMessages(from, to, 1)[1]).toContain(
    `1 job of ${nameOf(from)} is not finished. It continues without you`,
  );
  expect(identitySwitchMessages(from, to, 3)[1]).toContain(
    `3 jobs of ${nameOf(from)} are not finished. They continue without you`,
  );
  expect(identitySwitchMessages(from, to, 3)[2]).toContain(
    `The key of ${nameOf(from)} stays in this browser`,
  );
});

test('switching network says whether donating may start by itself', () => {
  expect(networkSwitchMessages(null, network, { donating: true, isKnown: false }).slice(2)).toEqual(
    [
      'This browser stops donating to the public network.',
      'It does not donate to Class 10b until you start that.',
    ],
  );
  expect(networkSwitchMessages(network, null, { donating: false, isKnown: true }).slice(2)).toEqual(
    [expect.stringMatching(/^If it was donating to the public network .* starts again at once/)],
  );
});

test('the hint about other networks names the current one', () => {
  expect(otherNetworkHint(null)).toContain(
    'open the invite link of that network first: this browser is in the public one',
  );
  expect(otherNetworkHint(network)).toContain('this browser is in Class 10b');
});
