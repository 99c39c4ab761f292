import { ledgerContract, type JobSelection } from '../../protocol/contracts/ledger.ts';
import type { Bus } from '../service.ts';

const timeoutMs = 60_000;

/** Has the ledger load these jobs, as far as it can. It lists them while they are in use. */
export async function loadHistory(bus: Bus, selection: JobSelection): Promise<void> {
  await bus.ask(ledgerContract.loadJobs, selection, { timeoutMs });
}
