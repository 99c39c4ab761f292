import { ledgerContract, type JobSummary } from '../../../protocol/contracts/ledger.ts';
import type { Bus } from '../../../platform/service.ts';

export type LedgerVersion = Pick<JobSummary, 'id' | 'state' | 'events'>;

/** The jobs of which this tab has a full ledger, archived or not. */
export async function heldLedgers(bus: Bus): Promise<LedgerVersion[]> {
  const reply = await bus.ask(ledgerContract.listJobStates, {});
  return reply.ok ? reply.value.body.jobs : [];
}
