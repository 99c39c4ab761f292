import type { JobId } from '../../../lib/ids.ts';
import { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import type { EventBody } from '../../../protocol/jobs/ledger-event.ts';
import type { Bus } from '../../../platform/service.ts';

export type Setting = Omit<Extract<EventBody, { kind: 'setting' }>, 'kind' | 'version'>;

/** Changes an own job (rule 10). The ledger assigns the real version, and the number of a round. */
export function writeSetting(
  bus: Bus,
  job: JobId,
  change: Setting,
  options?: { timeoutMs: number },
) {
  const body: EventBody = { kind: 'setting', version: 1, ...change };
  return bus.ask(ledgerContract.createEvent, { job, body }, options);
}
