import { expect, test } from 'vitest';
import type { RosterMachine } from '../../../protocol/contracts/roster.ts';
import { stateIn } from './donor-table.tsx';

test('a donor between two parts is shown as computing, unlike one that has stopped', () => {
  const shownFor = (state: RosterMachine['state']) =>
    stateIn({ machines: [{ identity: 'a', state } as RosterMachine], extent: 'whole' }, 'a');
  expect(shownFor('between parts')).toBe('computing');
  expect(shownFor('in use')).toBe('in use');
});
