import { expect, test, vi } from 'vitest';
import { TestGroup } from './testing/test-group.ts';
import { whileResponsive } from './call-watchdog.ts';

test.each(['crash', 'freeze'] as const)(
  'a long call waits for a responsive peer, but not after a %s',
  async (fault) => {
    const group = new TestGroup({ seed: 'watchdog', script: () => 'hang' });
    const [caller, callee] = [await group.start('caller'), await group.start('callee')];
    await group.joined([caller, callee], 0);
    const settled = vi.fn<(outcome: unknown) => void>();
    void whileResponsive(
      caller.kernel.bus,
      group.clock,
      callee.kernel.self.peer,
      new Promise(() => undefined),
    ).then(settled);
    await group.clock.advance(45_000);
    expect(settled).not.toHaveBeenCalled();
    group.network[fault](callee.kernel.self.peer);
    await group.clock.advance(40_000);
    expect(settled).toHaveBeenCalledWith(expect.objectContaining({ ok: false }));
  },
);
