// If somebody could not load the code of our own job and nothing has been computed yet, this tab tries to load it too, and reports it if
// it cannot. One stranger's word does not end a job, and with a single donor nobody else would say anything. A page that cannot run code
// believes that donor, once it has tried as often as any item is tried.
import { itemAttemptsMax } from '../kernel/limits.ts';
import { executorContract } from '../kernel/protocol/contracts/executor.ts';
import { ledgerContract, type JobSummary } from '../kernel/protocol/contracts/ledger.ts';
import { semanticsOf } from '../kernel/protocol/job-semantics.ts';
import type { Bus } from '../kernel/service.ts';
import { bytesOfObject } from './objects.ts';
import { ownProgram } from './shared-files.ts';

/** How long the trial may run the code. Only loading is of interest, and that has a time limit of its own in the sandbox. */
const confirmMs = 100;
/** How the message of a trial begins if the code could not be loaded (executor/trial.ts). */
const cannotLoad = 'The code cannot be loaded. ';

export class LoadCheck {
  /** Tried only once, because code that cannot be loaded here cannot be loaded the second time. */
  #confirming = false;

  async confirm(bus: Bus, summary: JobSummary, runsCode: boolean): Promise<void> {
    if (this.#confirming || summary.state !== 'queued' || summary.manifest.submitter !== bus.self.identity) return;
    const detail = await bus.ask(ledgerContract, 'decisions', 'get', { job: summary.id });
    if (!detail.ok || detail.value.body.unloadable === 0 || this.#confirming) return;
    if (!runsCode && detail.value.body.unloadable < itemAttemptsMax) return;
    this.#confirming = true;
    // If it could not be tried or reported now, for example because the tab is busy with other trials, it is asked again later.
    this.#confirming = await (runsCode ? loadOrReport(bus, summary) : report(bus, summary, detail.value.body.unloadableWhy)).catch(
      () => false,
    );
  }
}

async function report(bus: Bus, { id }: JobSummary, message: string): Promise<boolean> {
  return (await bus.ask(ledgerContract, 'events', 'create', { job: id, body: { kind: 'unloadable', message } })).ok;
}

/** True if the code loads here, or this tab has reported that it does not. */
async function loadOrReport(bus: Bus, summary: JobSummary): Promise<boolean> {
  const { id, manifest } = summary;
  const code = new TextDecoder().decode(await bytesOfObject(bus, manifest.code));
  const request = { ...ownProgram(manifest, code), semantics: semanticsOf(id, manifest), values: [], itemMs: confirmMs };
  const tried = await bus.ask(executorContract, 'evaluations', 'submit', request, { timeoutMs: 60_000 });
  if (!tried.ok) return false;
  const { message } = tried.value.body;
  return !message.startsWith(cannotLoad) || report(bus, summary, message.slice(cannotLoad.length));
}
