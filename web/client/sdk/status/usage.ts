// Implements lull.usage(): aggregates the lines of usage statements, and prices them.
import * as v from 'valibot';
import { bytesOfHex } from '../../../lib/bytes/bytes.ts';
import { jobId } from '../../../lib/ids.ts';
import { nameOf } from '../../../lib/identity/generated-names.ts';
import { parse } from '../../../lib/encoding/fast-validate.ts';
import { parseTeam, teamMarkOf, type Team } from '../../../lib/identity/team-link-and-mark.ts';
import { usageContract, type Statement } from '../../../protocol/contracts/usage.ts';
import type { Billing } from '../../../protocol/operator/price-schema.ts';
import { hashSchema, identityIdSchema, listOf } from '../../../protocol/schemas.ts';
import type { UsageLine } from '../../../protocol/usage-schemas.ts';
import type { Bus } from '../../../platform/service.ts';
import { badInput, LullError, valueOf } from '../errors.ts';
import type { Usage, UsageOptions, UsageRow } from '../../api/usage-types.ts';
import { checkOptions } from '../argument-checks.ts';
import { refuseUnknown } from '../option-names.ts';
import { isByIdentity } from '../../api/statement-format.ts';
import { displayNamesOf } from './display-names.ts';
import { PricedSum, ratesOf } from './priced-sum.ts';

const timeoutMs = 120_000;
const settleMsMax = 2_000;
const sendMsMax = 2_000;

const optionsSchema = v.strictObject({
  of: v.optional(hashSchema),
  by: v.optional(
    v.picklist(
      ['job', 'donor', 'submitter', 'team', 'month'],
      'one of job, donor, submitter, team and month',
    ),
  ),
  month: v.optional(v.pipe(v.string(), v.regex(/^\d{4}-(0[1-9]|1[0-2])$/, 'written as 2026-03'))),
  donor: v.optional(identityIdSchema),
  submitter: v.optional(identityIdSchema),
  teams: v.optional(listOf(v.string(), 100), []),
  files: v.optional(v.boolean(), false),
} satisfies Record<keyof UsageOptions, v.GenericSchema>);

type Label = Pick<UsageRow, 'id' | 'name' | 'kind' | 'createdAt'>;

export async function usageOf(
  bus: Bus,
  billing: Billing | null,
  options: UsageOptions,
): Promise<Usage> {
  checkOptions(options);
  refuseUnknown(options, Object.keys(optionsSchema.entries));
  const parsed = parse(optionsSchema, options);
  if (!parsed.success) throw badInput(`Invalid usage options: ${parsed.message}.`);
  const { of, by = of === undefined ? 'job' : 'donor', month, donor, submitter } = parsed.output;
  const teams = parsed.output.teams.map(teamIn);
  const reply = await bus.ask(
    usageContract.listStatements,
    { of, party: donor ?? submitter, submitter, siteStores: billing?.stores },
    { timeoutMs },
  );
  const { statements, more } = valueOf(reply, 'The usage could not be computed').body;
  if (of !== undefined && statements.length === 0)
    throw new LullError('not-found', 'No job or app with this id was found.');

  const matchesFilter = (line: UsageLine) =>
    (month ?? line.month) === line.month &&
    (donor ?? line.giver) === line.giver &&
    (submitter ?? line.taker) === line.taker;
  const history = billing?.rateHistory ?? [];
  const sums = new Map<string, Label & { sum: PricedSum }>();
  const total = new PricedSum({ calls: 0, cpuMs: 0, unmetered: 0 });
  const unconfirmed = new Set<string>();
  let complete =
    !more &&
    (of === undefined ||
      statements.every(({ pending, lines }) => pending === 0 || lines.length > 0));
  // Unread bundles may contain any donor.
  const mayMatch = ({ lines, submitter: owner = submitter }: Statement) =>
    lines.length === 0
      ? (submitter ?? owner) === owner
      : lines.some((line) => matchesFilter({ ...line, giver: donor ?? line.giver }));
  if (statements.some((statement) => statement.unread !== undefined && mayMatch(statement)))
    complete = false;
  for (const statement of statements)
    for (const line of statement.lines.filter(matchesFilter)) {
      const label = by === 'team' ? teamOf(line, teams) : labelOf(by, statement, line);
      if (!sums.has(label.id))
        sums.set(label.id, { ...label, sum: new PricedSum({ unmetered: 0 }) });
      for (const sum of [total, sums.get(label.id)!.sum])
        sum.add(line.used, ratesOf(history, statement, line));
      if (statement.unconfirmed) unconfirmed.add(statement.id);
      if (statement.pending > 0 && line.used.unmetered !== 0) complete = false;
    }
  const applied = history.flatMap(({ rates }, index) =>
    rates !== null && total.uses(rates) ? [{ rates, until: history[index + 1]?.since }] : [],
  );
  const rates = (sums.size === 0 ? history : applied).at(-1)?.rates ?? null;
  const earlierRates = applied
    .slice(0, -1)
    .map((period) => ({ ...period.rates, until: period.until! }));
  const names = await displayNamesOf(bus, isByIdentity(by) ? [...sums.keys()] : []);
  const rows = [...sums.values()]
    .map(({ sum, ...label }) => ({
      ...label,
      ...(names.has(label.id) && { displayName: names.get(label.id)! }),
      ...sum.amounts(rates?.unit),
    }))
    .toSorted(
      (a, b) => (by === 'month' ? 0 : (b.cpuMs ?? 0) - (a.cpuMs ?? 0)) || (a.id < b.id ? 1 : -1),
    );
  const outdated = statements.filter((one) => one.outdated && mayMatch(one)).map(({ id }) => id);
  const usage: Usage = {
    by,
    rows,
    total: total.amounts(rates?.unit),
    rates,
    complete,
    ...(earlierRates.length > 0 && { earlierRates }),
    ...(unconfirmed.size > 0 && { unconfirmed: [...unconfirmed] }),
    ...(outdated.length > 0 && { outdated }),
  };
  if (of === undefined || !parsed.output.files) return usage;
  // Apps and expired jobs have no results to read them from.
  const read =
    rows.length === 0
      ? undefined
      : await bus.ask(usageContract.listUsedFiles, { job: jobId(of) }, { timeoutMs });
  const { files, pending } = read?.ok ? read.value.body : { files: [], pending: 0 };
  const mostFirst = files.toSorted(
    (a, b) => b.readBytes + b.writtenBytes - a.readBytes - a.writtenBytes,
  );
  return { ...usage, files: mostFirst, complete: complete && pending === 0 };
}

/** Signs and sends the statement of a job, or of all own jobs: the caller may be about to exit. */
export async function settleUsage(bus: Bus, of?: string, waitMs = settleMsMax): Promise<void> {
  const job = of === undefined ? undefined : jobId(of);
  await bus.ask(usageContract.settleJob, { job, waitMs }, { timeoutMs: waitMs + sendMsMax });
}

function labelOf(by: Exclude<Usage['by'], 'team'>, statement: Statement, line: UsageLine): Label {
  if (by === 'job') return jobLabelOf(statement);
  if (by === 'month') return { id: line.month, name: line.month };
  const id = by === 'donor' ? line.giver : line.taker;
  return { id, name: nameOf(id) };
}

const jobLabelOf = ({ id, name, submitter, createdAt }: Statement): Label => ({
  id,
  name,
  kind: submitter === undefined ? 'app' : 'job',
  ...(createdAt !== undefined && { createdAt }),
});

function teamIn(link: string): Team {
  const team = parseTeam(link.slice(link.indexOf('#')));
  if (typeof team !== 'object')
    throw badInput('Invalid team link. Copy it from "Invite" on the Thanks page.');
  return team;
}

function teamOf({ giver, team: mark }: UsageLine, teams: readonly Team[]): Label {
  for (const [index, { key, name }] of teams.entries())
    if (mark !== undefined && mark === teamMarkOf(bytesOfHex(key), giver))
      return { id: String(index), name: name || `Team ${index + 1}` };
  return { id: '', name: 'Everybody else' };
}
