import { expect, it } from 'vitest';
import type { Running } from '../../kernel/protocol/contracts/executor.ts';
import type { Offer } from '../../kernel/protocol/offer.ts';
import { atWork, standing, standingOf, standingThere, withLiveWork } from './standing.ts';

const offering = (state: Offer['state'], workersRunning: number) =>
  ({ status: 'alive', offer: { state, sandbox: { workersRunning } } }) as Parameters<typeof standing>[0];

it('a tab that computes is not called idle', () => {
  expect(standing(offering('idle', 1)).word).toBe('computing');
  expect(standing(offering('idle', 0)).word).toBe('idle');
  expect(standing(offering('in use', 0)).word).toBe('in use');
});

it('of a group that is cut off nobody is said to be what it was last', () => {
  const states = ['idle', 'off'] as const;
  expect(standingThere({ up: true, states: [...states] }, 0)).toMatchObject({ word: 'donating', shape: 'full' });
  expect(standingThere({ up: true, states: [...states] }, 1).word).toBe('not donating');
  expect(standingThere({ up: false, states: [...states] }, 0)).toMatchObject({ word: 'not answering', shape: 'doubt' });
});

it('a part that waits for a core is not run', () => {
  const claimed = (['running', 'waiting', 'stopping', 'fetching'] as const).map((phase) => ({ phase }) as Running);
  expect(atWork(claimed).map(({ phase }) => phase)).toEqual(['running', 'stopping']);
});

it('a person is known by the tab of theirs that donates', () => {
  const here = [{ identity: 'a', ...offering('idle', 1) }] as unknown as Parameters<typeof standingOf>[1];
  // Their other tab only watches.
  expect(standingOf('a', [{ identity: 'a', ...offering('off', 0) } as never, ...here])?.word).toBe('computing');
  expect(['a', 'b'].map((identity) => standingOf(identity, here)?.word)).toEqual(['computing', undefined]);
});

it('a peer that has just finished its part is not computing, although its offer still says so', () => {
  const member = offering('idle', 1) as Parameters<typeof withLiveWork>[0];
  expect([null, []].map((claimed) => standing(withLiveWork(member, claimed)).word)).toEqual(['computing', 'idle']);
});
