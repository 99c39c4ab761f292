// Confirms a donor's report that an own job's code cannot be loaded, by loading it in this tab. One
// donor's report does not fail a job, and a lone donor would never get a second. A page that cannot
// run code accepts the report after `itemAttemptsMax` attempts.
import { itemAttemptsMax, runTimeoutMs } from '../../../protocol/limits.ts';
import { executorContract } from '../../../protocol/contracts/executor.ts';
import { ledgerContract, type JobSummary } from '../../../protocol/contracts/ledger.ts';
import { semanticsOf } from '../../../protocol/sandbox/clock-and-seed-semantics.ts';
import type { Bus } from '../../../platform/service.ts';
import { fetchObjectText } from '../storage/put-get-objects.ts';
import { ownProgram } from '../inputs/store-shared-files.ts';

/**
 * How long the trial may run the code. Only loading is of interest, and that has a time limit of
 * its own in the sandbox.
 */
const confirmMs = 100;

export class CodeLoadCheck {
  /** Stays true after a conclusive check, because a second attempt would have the same outcome. */
  #confirming = false;

  async confirm(bus: Bus, summary: JobSummary, runsCode: boolean): Promise<void> {
    if (
      this.#confirming ||
      summary.state !== 'queued' ||
      summary.manifest.submitter !== bus.self.identity
    )
      return;
    const detail = await bus.ask(ledgerContract.getFold, { job: summary.id });
    if (!detail.ok || detail.value.body.unloadable === 0 || this.#confirming) return;
    if (!runsCode && detail.value.body.unloadable < itemAttemptsMax) return;
    this.#confirming = true;
    // If the check or the report fails, for example because other trials are running, a later call
    // retries.
    this.#confirming = await (
      runsCode ? loadOrReport(bus, summary) : report(bus, summary, detail.value.body.loadError)
    ).catch(() => false);
  }
}

async function report(bus: Bus, { id }: JobSummary, message: string): Promise<boolean> {
  const body = { kind: 'unloadable' as const, message };
  return (await bus.ask(ledgerContract.createEvent, { job: id, body })).ok;
}

/** True if the code loads here, or this tab has reported that it does not. */
async function loadOrReport(bus: Bus, summary: JobSummary): Promise<boolean> {
  const { id, manifest } = summary;
  const code = await fetchObjectText(bus, manifest.code);
  const request = {
    ...ownProgram(manifest, code),
    ...(manifest.memoryMiB !== undefined && { memoryMiB: manifest.memoryMiB }),
    semantics: semanticsOf(id, manifest),
    values: [],
    itemMs: confirmMs,
  };
  const tried = await bus.ask(executorContract.evaluate, request, { timeoutMs: runTimeoutMs });
  if (!tried.ok) return false;
  const { loadError } = tried.value.body;
  return loadError === undefined || report(bus, summary, loadError);
}
