import { expect, it } from 'vitest';
import type { Running } from '../../protocol/contracts/executor.ts';
import type { Offer } from '../../protocol/donors/offer.ts';
import { fakeOffer } from '../../kernel/testing/fake-resources.ts';
import { activeParts, peerStatusOf, remotePeerStatus, withLiveWork } from './peer-status.ts';

const offering = (state: Offer['state'], workersRunning: number) =>
  ({ status: 'alive', offer: { state, sandbox: { workersRunning } } }) as Parameters<
    typeof peerStatusOf
  >[0];

it('a computing tab is not labelled idle', () => {
  expect(peerStatusOf(offering('idle', 1)).word).toBe('computing');
  expect(peerStatusOf(offering('idle', 0)).word).toBe('idle');
  expect(peerStatusOf(offering('in use', 0)).word).toBe('in use');
});

it('a donor that holds a part, or has just finished one, is not idle', () => {
  const wordOf = (sandbox: Partial<Offer['sandbox']>) =>
    peerStatusOf({ status: 'alive', offer: fakeOffer(sandbox) }).word;
  expect([{ claimed: 1 }, { itemsPerSecond: 0.2 }, {}].map(wordOf)).toEqual([
    'preparing',
    'between parts',
    'idle',
  ]);
});

it('members of an unreachable group are shown as not responding', () => {
  const states = ['idle', 'off'] as const;
  expect(remotePeerStatus({ up: true, states: [...states] }, 0)).toMatchObject({
    word: 'donating',
    shape: 'full',
  });
  expect(remotePeerStatus({ up: true, states: [...states] }, 1).word).toBe('not donating');
  expect(remotePeerStatus({ up: false, states: [...states] }, 0)).toMatchObject({
    word: 'not responding',
    shape: 'doubt',
  });
});

it('a part that waits for a core is not active', () => {
  const claimed = (['running', 'waiting', 'stopping', 'fetching'] as const).map(
    (phase) => ({ phase }) as Running,
  );
  expect(activeParts(claimed).map(({ phase }) => phase)).toEqual(['running', 'stopping']);
});

it('a peer that has just finished its part is not computing, although its offer still says so', () => {
  const member = offering('idle', 1) as Parameters<typeof withLiveWork>[0];
  expect([null, []].map((claimed) => peerStatusOf(withLiveWork(member, claimed)).word)).toEqual([
    'computing',
    'idle',
  ]);
});
