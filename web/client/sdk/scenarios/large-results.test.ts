import { expect, test } from 'vitest';
import { leafBytes } from '../../../protocol/limits.ts';
import type { Digest } from '../../../platform/ports.ts';
import { testDigest } from '../../../kernel/testing/test-crypto.ts';
import { TestNetwork } from '../testing/test-network.ts';

test('a donor stops computing a job whose results pile up in its memory', async () => {
  const large = new Uint8Array(15 * 2 ** 20);
  // Parts grow to three items while results are small. Large results never get past hashing.
  const firstLarge = 30;
  const digest: Digest = {
    sha256: (bytes) =>
      bytes.length > leafBytes ? new Promise(() => undefined) : testDigest.sha256(bytes),
  };
  const net = await TestNetwork.open('large results', {
    groups: 1,
    size: 2,
    script: (index) => (index < firstLarge ? { ms: 300, value: 0 } : { ms: 300, raw: large }),
    start: () => ({ digest }),
  });
  await net.setLimits(net.tabs, { cores: 1 });
  await net.map(200);
  await net.clock.advance(30_000);
  const held = net.tabs[1]!.started.filter((index) => index >= firstLarge).length;
  expect(held).toBeGreaterThan(6);
  expect(held).toBeLessThanOrEqual(13);
});
