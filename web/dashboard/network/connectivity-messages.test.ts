import { expect, it } from 'vitest';
import { obstacles } from '../../protocol/contracts/network.ts';
import { formatUnreachable } from './connectivity-messages.ts';

it('reports unreachable tabs with the cause and a remedy', () => {
  expect(formatUnreachable({ unreached: 0, obstacle: 'no-udp' })).toBe('');
  expect(formatUnreachable({ unreached: 1, obstacle: null })).toBe(
    'One more tab is here, but it cannot be reached. Lull keeps retrying.',
  );
  expect(formatUnreachable({ unreached: 3, obstacle: 'no-turn' })).toMatch(
    /^3 more tabs are here, .* with a TURN server\.$/,
  );
  for (const obstacle of obstacles)
    expect(formatUnreachable({ unreached: 2, obstacle })).toMatch(/network|server/);
});
