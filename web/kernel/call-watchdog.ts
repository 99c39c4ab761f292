// Aborts a call to an unresponsive peer. Transfers have a deadline of minutes, and a relayed call
// to a crashed tab, or any call to a frozen one, would wait for all of it.
import type { PeerId } from '../lib/ids.ts';
import { failure, type Outcome } from '../lib/outcome.ts';
import { heartbeatTimeoutMs } from '../protocol/limits.ts';
import { ledgerContract } from '../protocol/contracts/ledger.ts';
import type { Clock } from '../platform/ports.ts';
import { Timer } from '../platform/runtime/timer.ts';
import type { Bus } from '../platform/service.ts';

const probeEveryMs = 10_000;

/** The outcome of `call`, or 'unreachable' once `peer` stops answering probes. */
export function whileResponsive<T>(
  bus: Bus,
  clock: Clock,
  peer: PeerId,
  call: Promise<Outcome<T>>,
): Promise<Outcome<T>> {
  return new Promise((resolve, reject) => {
    let isPending = true;
    const probe = async () => {
      const reply = await bus.ask(
        ledgerContract.listRepresentedGroups,
        {},
        { peer, timeoutMs: heartbeatTimeoutMs },
      );
      if (!reply.ok && ['unreachable', 'too-late'].includes(reply.fault.code))
        resolve(failure('unreachable', 'The tab stopped responding.'));
      else if (isPending) timer.start(probeEveryMs);
    };
    const timer = new Timer(clock, () => void probe());
    timer.start(probeEveryMs);
    void call.then(resolve, reject).finally(() => {
      isPending = false;
      timer.cancel();
    });
  });
}
