import { expect, it } from 'vitest';
import type { Running } from '../../kernel/protocol/contracts/executor.ts';
import type { Offer } from '../../kernel/protocol/offer.ts';
import { atWork, standing, standingOf, standingThere, withLiveWork } from './standing.ts';

const offering = (state: Offer['state'], workersRunning: number) =>
  ({ status: 'alive', offer: { state, sandbox: { workersRunning } } }) as Parameters<typeof standing>[0];

it('a computing tab is not labelled idle', () => {
  expect(standing(offering('idle', 1)).word).toBe('computing');
  expect(standing(offering('idle', 0)).word).toBe('idle');
  expect(standing(offering('in use', 0)).word).toBe('in use');
});

it('members of an unreachable group are shown as not responding', () => {
  const states = ['idle', 'off'] as const;
  expect(standingThere({ up: true, states: [...states] }, 0)).toMatchObject({ word: 'donating', shape: 'full' });
  expect(standingThere({ up: true, states: [...states] }, 1).word).toBe('not donating');
  expect(standingThere({ up: false, states: [...states] }, 0)).toMatchObject({ word: 'not responding', shape: 'doubt' });
});

it('a part that waits for a core is not active', () => {
  const claimed = (['running', 'waiting', 'stopping', 'fetching'] as const).map((phase) => ({ phase }) as Running);
  expect(atWork(claimed).map(({ phase }) => phase)).toEqual(['running', 'stopping']);
});

it('an identity has the status of its donating tab', () => {
  const here = [{ identity: 'a', ...offering('idle', 1) }] as unknown as Parameters<typeof standingOf>[1];
  // Their other tab only watches.
  expect(standingOf('a', [{ identity: 'a', ...offering('off', 0) } as never, ...here])?.word).toBe('computing');
  expect(['a', 'b'].map((identity) => standingOf(identity, here)?.word)).toEqual(['computing', undefined]);
});

it('a peer that has just finished its part is not computing, although its offer still says so', () => {
  const member = offering('idle', 1) as Parameters<typeof withLiveWork>[0];
  expect([null, []].map((claimed) => standing(withLiveWork(member, claimed)).word)).toEqual(['computing', 'idle']);
});
