import { expect, test } from 'vitest';
import { testBus } from '../../client/sdk/testing/test-bus.ts';
import type { Bus } from '../../platform/service.ts';
import { callCodeReader } from '../../client/sdk/inputs/call-code-reader.ts';
import { donorSource } from './donor-source.ts';

const sourceOn = (bus: () => Bus) => donorSource(bus, async () => 'none', callCodeReader);

test('changing a limit does not change whether the tab donates', async () => {
  const asked: unknown[] = [];
  const donor = sourceOn(() => testBus({ 'resources setLimits': (change) => asked.push(change) }));
  // Any other request would be refused.
  await donor.limit({ cores: 2 });
  expect(asked).toEqual([{ cores: 2 }]);
  await expect(sourceOn(() => testBus({})).limit({ cores: 2 })).rejects.toThrow(
    'Nothing answers that here.',
  );
});
