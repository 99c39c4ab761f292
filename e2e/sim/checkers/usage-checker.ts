// Checks S9: each donor's usage statement matches the submitter's, and every decided item is
// counted once.
import type { JobId, ObjectId } from '../../../web/lib/ids.ts';
import { blocksContract } from '../../../web/protocol/contracts/blocks.ts';
import { ledgerContract, type DecidedSpan } from '../../../web/protocol/contracts/ledger.ts';
import { usageContract, type Statement } from '../../../web/protocol/contracts/usage.ts';
import type { UsageLine } from '../../../web/protocol/usage-schemas.ts';
import type { Bus } from '../../../web/platform/service.ts';
import { fetchDecidedSpans } from '../drivers/workload.ts';
import type { CheckedWorld } from '../world/checked-world.ts';
import type { SimJob } from '../scenario/sim-job.ts';

/**
 * A late acceptance may change who decided an item between two checks, and a measurement may not
 * arrive on the first try.
 */
const triesMax = 3;
const retryMs = 11_000;

export async function checkUsage(world: CheckedWorld, jobs: readonly SimJob[]): Promise<void> {
  const buses = world.tabs.flatMap(({ process }) => process?.kernel.bus ?? []);
  for (const { id, plan, number } of jobs) {
    const submitter = world.tabs[plan.submitter]!.process?.kernel.bus;
    if (id === undefined || submitter === undefined) continue;
    let wrong = await difference(id, submitter, buses);
    for (let tries = 1; wrong !== undefined && tries < triesMax; tries++) {
      await world.clock.sleep(retryMs);
      wrong = await difference(id, submitter, buses);
    }
    if (wrong !== undefined) world.violations.add('S9', `job ${number}: ${wrong}`);
  }
}

async function difference(
  job: JobId,
  submitter: Bus,
  donors: readonly Bus[],
): Promise<string | undefined> {
  const jobsReply = await submitter.ask(ledgerContract.listJobs, {});
  const [submitterStatement, ...donorStatements] = await Promise.all(
    [submitter, ...donors].map((bus) => statementAt(bus, job)),
  );
  const debits = submitterStatement?.lines ?? [];
  // A submitter that crashed as it cancelled has signed no final statement.
  if (
    jobsReply.ok &&
    jobsReply.value.body.jobs.some(({ id, state }) => id === job && state === 'cancelled')
  )
    return submitterStatement?.final ? mismatch(debits, donors, donorStatements) : undefined;
  const spans = (await fetchDecidedSpans(submitter, job)) ?? [];
  const decided = spans.reduce(
    (sum, { range, checked }) => sum + (range[1] - range[0]) * (1 + (checked?.others.length ?? 0)),
    0,
  );
  const counted = debits.reduce((sum, { used }) => sum + used.calls!, 0);
  if (counted !== decided) return `${counted} items are counted, and ${decided} decided`;
  const unmetered = debits.reduce((sum, { used }) => sum + used.unmetered!, 0);
  if (unmetered > 0 && unmetered > (await lostVotes(submitter, job, spans)))
    return `${unmetered} items are not metered`;
  return mismatch(debits, donors, donorStatements);
}

function mismatch(
  debits: readonly UsageLine[],
  donors: readonly Bus[],
  donorStatements: readonly (Statement | undefined)[],
): string | undefined {
  for (const [i, { self }] of donors.entries()) {
    const [gave, took] = [donorStatements[i]?.lines ?? [], debits].map((lines) =>
      JSON.stringify(lines.filter(({ giver }) => giver === self.identity)),
    );
    if (gave !== took) return `a donor has ${gave}, but the submitter has ${took}`;
  }
  return undefined;
}

/**
 * A checked item survives the loss of one voter's result object, but that voter's measurements were
 * in it.
 */
async function lostVotes(bus: Bus, job: JobId, spans: readonly DecidedSpan[]): Promise<number> {
  const unbundled = await missingFromBundles(bus, job);
  let items = 0;
  for (const { range, result, checked } of spans)
    for (const id of checked === undefined
      ? []
      : [result, ...checked.others.map((other) => other.result)])
      if (
        unbundled.includes(id) ||
        !(await bus.ask(blocksContract.getManifest, { id }, { timeoutMs: 30_000 })).ok
      )
        items += range[1] - range[0];
  return items;
}

async function missingFromBundles(bus: Bus, job: JobId): Promise<ObjectId[]> {
  const listed = await bus.ask(ledgerContract.listDeliveries, { job });
  const replies = await Promise.all(
    (listed.ok ? listed.value.body.deliveries : []).map(({ event }) =>
      bus.ask(ledgerContract.readDelivery, { job, event }, { timeoutMs: 30_000 }),
    ),
  );
  return replies.flatMap((reply) => (reply.ok ? reply.value.body.missing : []));
}

async function statementAt(bus: Bus, of: JobId): Promise<Statement | undefined> {
  const reply = await bus.ask(
    usageContract.listStatements,
    { of, party: bus.self.identity },
    { timeoutMs: 30_000 },
  );
  return reply.ok ? reply.value.body.statements[0] : undefined;
}
