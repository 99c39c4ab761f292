// Implements job.findings() and app.findings(): fetches anomalies and formats a message for each.
import type { JobId } from '../../../lib/ids.ts';
import { nameOf } from '../../../lib/identity/generated-names.ts';
import { schedulerContract } from '../../../protocol/contracts/scheduler.ts';
import { usageContract } from '../../../protocol/contracts/usage.ts';
import type { Range } from '../../../protocol/schemas.ts';
import type { Bus } from '../../../platform/service.ts';
import { valueOf } from '../errors.ts';
import type { Finding } from '../../api/usage-types.ts';

const phrases: Readonly<
  Record<
    Exclude<Finding['measure'], 'failures'>,
    readonly [now: string, then: string, what: string]
  >
> = {
  time: ['take', 'took', 'long'],
  calls: ['make', 'made', 'many system calls'],
  memory: ['need', 'needed', 'much memory'],
  output: ['give', 'gave', 'much output'],
};
const smallNumbers = ['three', 'four', 'five', 'six', 'seven', 'eight', 'nine', 'ten'];

const count = (n: number): string => n.toLocaleString('en').replaceAll(',', '\u202f');

function formatFactor(factor: number): string {
  if (factor < 1)
    return factor < 0.01 ? 'less than 1\u202f%' : `${Math.round(100 * factor)}\u202f%`;
  const rounded = Number(factor.toPrecision(2));
  return rounded === 2
    ? 'twice'
    : `${(factor >= 2.8 && smallNumbers[Math.round(factor) - 3]) || count(rounded)} times`;
}

function formatFinding(
  { donor, measure, than, factor, items, range, ongoing, running }: Omit<Finding, 'sentence'>,
  unit = 'items',
): string {
  const which =
    donor === null
      ? `between #${count(range[0])} and #${count(range[1] - 1)}`
      : `with ${nameOf(donor)}`;
  if (running)
    return `An item ${which} is still running, after ${formatFactor(factor)} as long as others took.`;
  // There may have been none before, so no factor is given.
  if (measure === 'failures')
    return `${count(items)} ${unit} ${which} ${ongoing ? 'fail' : 'failed'}, far more than before.`;
  const [now, then, what] = phrases[measure];
  return `${count(items)} ${unit} ${which} ${ongoing ? now : then} ${formatFactor(factor)} as ${what} as ${than}.`;
}

const largestFirst = (findings: readonly Omit<Finding, 'sentence'>[], unit: string): Finding[] =>
  findings
    .map((finding) => ({ sentence: formatFinding(finding, unit), ...finding }))
    .toSorted((a, b) => Math.abs(Math.log(b.factor)) - Math.abs(Math.log(a.factor)));

export async function appFindings(bus: Bus, app: string): Promise<Finding[]> {
  const reply = await bus.ask(usageContract.listAppFindings, { app }, { timeoutMs: 60_000 });
  return largestFirst(
    valueOf(reply, 'The calls to the app could not be compared').body.findings,
    'calls',
  );
}

export async function jobFindings(
  bus: Bus,
  job: JobId,
  ended: boolean,
  renumber = (range: Range) => range,
): Promise<Finding[]> {
  const runs = ended ? [] : await runsOf(bus, job);
  const reply = await bus.ask(usageContract.listJobFindings, { job, runs }, { timeoutMs: 60_000 });
  const { findings } = valueOf(reply, 'The parts of the job could not be compared').body;
  return largestFirst(
    findings.map((finding) => ({
      ...finding,
      range: renumber(finding.range),
      ongoing: finding.ongoing && !ended,
    })),
    'items',
  );
}

async function runsOf(bus: Bus, job: JobId) {
  const reply = await bus.ask(schedulerContract.collectJobStatus, { job });
  return (reply.ok ? reply.value.body.members : []).flatMap(({ identity, standing }) =>
    (standing?.runs ?? [])
      .filter(({ phase }) => phase === 'running')
      .map(({ range, finished }) => ({ donor: identity, range, finished })),
  );
}
