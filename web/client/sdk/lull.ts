// Assembles the public API, `globalThis.lull`. It survives kernel restarts, such as when this tab
// becomes the leader tab.
import { isHex64, jobId } from '../../lib/ids.ts';
import { nameOf } from '../../lib/identity/generated-names.ts';
import { ledgerContract } from '../../protocol/contracts/ledger.ts';
import { membershipContract } from '../../protocol/contracts/membership.ts';
import { resourcesContract, limitsSchema } from '../../protocol/contracts/resources.ts';
import { makeUri } from '../../protocol/transport/uri.ts';
import { slowTransferMsMax } from '../../protocol/limits.ts';
import { durabilityContract } from '../../protocol/contracts/durability.ts';
import { createApps } from './apps/apps-api.ts';
import { loadHistory } from '../../platform/requests/load-history.ts';
import { badInput, valueOf } from './errors.ts';
import { findJob } from './jobs/find-job.ts';
import { groupInfos } from './host/group-info.ts';
import type { KernelHost } from './host/kernel-host.ts';
import { KernelMonitor } from './host/kernel-monitor.ts';
import { wakeTabs } from './host/waking-bus.ts';
import { JobRegistry } from './jobs/job-registry.ts';
import { jobStarters } from './submit/job-starters.ts';
import { snapshot } from './lib/snapshot.ts';
import { appsContract, type AppView } from '../../protocol/contracts/apps.ts';
import { releaseCancelledJobs } from './release/stop-job.ts';
import { deleteFile, explainMissingFile } from './storage/delete-file.ts';
import { storageUseOf } from './storage/inventory.ts';
import { getObject, objectIdOf } from './storage/put-get-objects.ts';
import { uploadFile } from './storage/upload-file.ts';
import { checkSpec } from './spec/validate-spec.ts';
import { JobSubmitter } from './submit/job-submitter.ts';
import { callSemaphore } from './lib/call-semaphore.ts';
import type { JobHandle } from './jobs/job-handle.ts';
import type { Lull } from '../api/types.ts';
import { wrap } from './submit/wrap.ts';
import type { Analyzer } from './functions/analysis-types.ts';
import { Preflight } from './functions/preflight.ts';
import { optionNames, refuseUnknown } from './option-names.ts';
import { jobFeed, type LocalLull } from './jobs/job-feed.ts';
import { findRetentionRecords } from './release/retention-records.ts';
import { kernelBackend } from './services/kernel-backend.ts';
import { serviceBackend } from './services/service-backend.ts';
import { createServices } from './services/services-api.ts';

const searchTimeoutMs = 30_000;
/** A setting is written to disk before the reply, which takes a while on a busy machine. */
const settingOptions = { timeoutMs: 60_000 };
const ledgerLoadMsMax = 300_000;
const ledgerLoadPollMs = 200;
/** How long a call waits to meet the members of a group that this tab has just joined. */
const membersWaitMsMax = 4_000;
/** For how long after loading a page expects to meet members that may know a job. */
const newPageMs = 6_000;
/** Further calls queue here, because the services accept only so many requests. */
const concurrentTransfersMax = 16;
const concurrentFindsMax = 32;

/** @param analyze needed only if callers pass functions, which those behind a port cannot */
export function createLull(host: KernelHost, analyze?: Analyzer): LocalLull {
  const bus = () => host.bus();
  const createdAt = host.clock.now();
  const isNewPage = () => host.clock.now() - createdAt <= newPageMs;
  const puts = callSemaphore(concurrentTransfersMax);
  const gets = callSemaphore(concurrentTransfersMax);
  const finds = callSemaphore(concurrentFindsMax);
  const kernel = new KernelMonitor();
  const jobs: JobRegistry = new JobRegistry(host, kernel, (id) => finds.run(() => find(id)));
  const preflight = new Preflight(analyze);
  const submitter = new JobSubmitter(host, kernel, jobs, preflight);
  let apps: readonly AppView[] = [];

  host.onKernel((current) => {
    current.watch(appsContract, 'apps', (view) => void (apps = view.apps));
    releaseCancelledJobs(current);
    jobs.watch(current);
    kernel.watch(current, () => jobs.membersChanged());
  });
  jobs.poll();

  /** Precedes each search, because members that this tab has not met yet may have the data. */
  const waitForMembers = async (): Promise<void> => {
    await host.started;
    await bus().ask(membershipContract.awaitContacts, {}, { timeoutMs: membersWaitMsMax });
  };
  const ready = waitForMembers();
  // Callers need not handle this rejection.
  ready.catch(() => undefined);

  const find = async (id: string): Promise<JobHandle> => {
    await waitForMembers();
    if (typeof id !== 'string' || !isHex64(id)) throw badInput('A job id must be 64 hex digits.');
    // The job may be in the local store, which takes a while to load if it has very many jobs.
    while (!jobs.isLoaded && host.clock.now() - createdAt < ledgerLoadMsMax)
      await jobs.nextChange(ledgerLoadPollMs);
    const others = () =>
      kernel.members.flatMap(({ peer, status }) =>
        peer !== bus().self.peer && status === 'alive' ? [peer] : [],
      );
    const summary = await findJob({ bus, clock: host.clock, others, isNew: isNewPage }, jobId(id));
    // The ledger publishes the job only after a delay.
    jobs.addSummary(summary);
    return jobs.handleOf(summary);
  };

  const backend = kernelBackend(host, waitForMembers);
  const lull: LocalLull = {
    [jobFeed]: jobs,
    [serviceBackend]: backend,
    ...createServices(backend, () => lull.self),
    ...createApps(host, preflight),
    ready,
    get self() {
      const { peer, identity } = bus().self;
      return {
        peer,
        identity,
        name: nameOf(identity),
        group: bus().self.group(),
        uri: makeUri(bus().self.group(), peer, 'kernel'),
      };
    },
    async donate(on, limits, options) {
      refuseUnknown(options, optionNames.donate);
      refuseUnknown(limits, Object.keys(limitsSchema.entries));
      await host.started;
      if (limits !== undefined)
        valueOf(
          await bus().ask(resourcesContract.setLimits, limits, settingOptions),
          'The limits could not be set',
        );
      valueOf(
        await bus().ask(
          resourcesContract.setConsent,
          { donating: on, ...(options?.finish === true && { finish: true }) },
          settingOptions,
        ),
        on ? 'Donating could not start' : 'Donating could not stop',
      );
    },
    ...jobStarters({
      clock: host.clock,
      begin: (spec, fn) => submitter.start(spec, fn),
      submit(spec) {
        checkSpec(spec);
        return submitter.start(spec);
      },
    }),
    wrap: ((fn, options) =>
      wrap(lull.map, preflight, host.clock, fn as () => unknown, options)) as Lull['wrap'],
    jobs: () =>
      jobs
        .ownSummaries()
        .map((summary) => jobs.handleOf(summary))
        .filter(({ isRemoved }) => !isRemoved),
    async findJobs() {
      await waitForMembers();
      const request = { submitter: bus().self.identity };
      await wakeTabs(bus(), [`jobs ${request.submitter}`]);
      await Promise.all([
        // The ledger applies the extensions that this finds.
        findRetentionRecords(bus(), request.submitter),
        bus().ask(ledgerContract.findJobs, request, { timeoutMs: searchTimeoutMs }),
      ]);
      // This comes last, because it also finds out which of those jobs have lost their caller.
      await loadHistory(bus(), request);
      // The ledger publishes the jobs only after a delay.
      jobs.replaceSummaries(
        valueOf(await bus().ask(ledgerContract.listJobs, {}), 'The jobs could not be listed').body
          .jobs,
      );
      return lull.jobs();
    },
    job(id) {
      const job = isHex64(id) ? jobs.get(jobId(id)) : undefined;
      return job?.isRemoved ? undefined : job;
    },
    find: jobs.find,
    async put(given, options) {
      const data = snapshot(given);
      refuseUnknown(options, optionNames.put);
      await host.started;
      return puts.run(async () => {
        const stored = await kernel.retryOnRestart(() => uploadFile(host, data, options));
        const status = await bus().ask(
          durabilityContract.ensureCopies,
          { kind: 'file', id: stored.object, size: stored.size },
          { timeoutMs: slowTransferMsMax },
        );
        const isCopied = status.ok && status.value.body.level !== 'local';
        return isCopied && stored.copies === 0 ? { ...stored, copies: 1 } : stored;
      });
    },
    async get(ref, options) {
      refuseUnknown(options, optionNames.get);
      await waitForMembers();
      return gets.run(() =>
        kernel
          .retryOnRestart(() => getObject(bus(), ref, options))
          .catch((error: unknown) => explainMissingFile(bus(), ref, error)),
      );
    },
    async deleteFile(ref) {
      const id = objectIdOf(ref);
      const [running] = await Promise.all([lull.findApps(), lull.findJobs()]);
      const isRunning = (app: AppView) => running.some((other) => other.id === app.id);
      await deleteFile(bus(), id, apps.filter(isRunning), host.clock.wall());
    },
    async storage() {
      await waitForMembers();
      return storageUseOf(bus(), jobs.ownSummaries());
    },
    async usage(options = {}) {
      const isNew = isNewPage();
      await waitForMembers();
      if (isNew) await loadHistory(bus(), { unfinished: true });
      const billing = (await host.billing?.()) ?? null;
      return (await import('./status/usage.ts')).usageOf(bus(), billing, options);
    },
    peers: () =>
      kernel.members.map((member) => ({
        ...member,
        name: nameOf(member.identity),
        self: member.peer === bus().self.peer,
      })),
    groups: () => (kernel.group === undefined ? [] : groupInfos(kernel.group, kernel.groups)),
    metrics: () => kernel.metrics(),
  };
  return lull;
}
