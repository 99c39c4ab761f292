// A Byzantine member that abuses locks: it leases parts without running them, and releases and ends
// other tabs' parts with fake fencing tokens. Its requests enter the lock histories like any
// others.
import { queueContract } from '../../../web/protocol/contracts/queue.ts';
import type { SimTab, SimWorld } from '../world/world.ts';

const everyMs = 400;
/**
 * Higher than any real token, because the hoarder may legitimately release and end its own leases.
 */
const fakeFence = 1_000_000;
const timeoutMs = 1_000;

export async function hoardLocks(world: SimWorld, tab: SimTab, ms: number): Promise<void> {
  const { process } = tab;
  if (process === undefined) return;
  const { bus, self } = process.kernel;
  const by = self.peer;
  for (const until = world.clock.now() + ms; world.clock.now() < until && process.clock.alive;) {
    for (const { id, holders } of world.queueChecker.storedRecords()) {
      for (const store of holders) {
        const peer = world.leaderOf(store);
        // A request that is corrupted in transit would differ from its entry in the history.
        if (peer === undefined || peer === by || world.live.some((other) => other.process?.junk))
          continue;
        void take();
        void bus.ask(
          queueContract.releaseLocks,
          { locks: [{ record: id, fence: fakeFence }] },
          { peer, timeoutMs },
        );
        void end();

        async function end(): Promise<void> {
          const op = { kind: 'end', by, fence: fakeFence } as const;
          const operation = world.queueChecker.invoked(store, id, { ...op, answer: null });
          const reply = await bus.ask(
            queueContract.deleteRecord,
            { record: id, fence: fakeFence },
            { peer: peer!, timeoutMs },
          );
          if (reply.ok) world.queueChecker.completed(operation, { ...op, answer: 'ended' });
          else if (reply.fault.code === 'conflict')
            world.queueChecker.completed(operation, { ...op, answer: 'conflict' });
        }

        async function take(): Promise<void> {
          const operation = world.queueChecker.invoked(store, id, {
            kind: 'lock',
            by,
            fence: null,
          });
          const reply = await bus.ask(
            queueContract.acquireLock,
            { record: id },
            { peer: peer!, timeoutMs },
          );
          const grant = reply.ok ? reply.value.body : undefined;
          if (grant?.granted === true)
            world.queueChecker.completed(operation, { kind: 'lock', by, fence: grant.fence });
          else if (grant !== undefined && grant.why !== 'decided')
            world.queueChecker.refused(store, id, operation);
        }
      }
    }
    await new Promise<void>((resolve) => world.later(everyMs, resolve));
  }
}
