// Implements lull.usage(): aggregates the lines of usage statements, and prices them.
import * as v from 'valibot';
import { bytesOfHex } from '../../../kernel/lib/bytes/bytes.ts';
import { jobId } from '../../../kernel/lib/ids.ts';
import { nameOf } from '../../../kernel/lib/identity/generated-names.ts';
import { parse } from '../../../kernel/lib/encoding/fast-validate.ts';
import {
  parseTeam,
  teamMarkOf,
  type Team,
} from '../../../kernel/lib/identity/team-link-and-mark.ts';
import {
  addUsed,
  resources,
  type Resource,
  type ResourceUsage,
} from '../../../kernel/lib/usage/resource-usage.ts';
import { usageClient } from '../../../kernel/clients/usage.ts';
import type { Statement } from '../../../kernel/protocol/contracts/usage.ts';
import type { Rates } from '../../../kernel/protocol/operator/price-schema.ts';
import { hashSchema, identityIdSchema, listOf } from '../../../kernel/protocol/schemas.ts';
import type { UsageLine } from '../../../kernel/protocol/usage-schemas.ts';
import type { Bus } from '../../../kernel/service.ts';
import { badInput, LullError, valueOf } from '../errors.ts';
import type { Amounts, Usage, UsageOptions, UsageRow } from '../../api/usage-types.ts';
import { refuseUnknown } from '../option-names.ts';

const timeoutMs = 120_000;
const settleMsMax = 2_000;
const hourMs = 3_600_000;

const optionsSchema = v.strictObject({
  of: v.optional(hashSchema),
  by: v.optional(
    v.picklist(
      ['job', 'donor', 'submitter', 'team', 'month', 'giver', 'taker'],
      'one of job, donor, submitter, team and month',
    ),
  ),
  month: v.optional(v.pipe(v.string(), v.regex(/^\d{4}-(0[1-9]|1[0-2])$/, 'written as 2026-03'))),
  donor: v.optional(identityIdSchema),
  submitter: v.optional(identityIdSchema),
  giver: v.optional(identityIdSchema),
  taker: v.optional(identityIdSchema),
  teams: v.optional(listOf(v.string(), 100), []),
  files: v.optional(v.boolean(), false),
} satisfies Record<keyof UsageOptions, v.GenericSchema>);

type Label = Pick<UsageRow, 'id' | 'name'>;

export async function usageOf(
  bus: Bus,
  rates: Rates | null,
  options: UsageOptions,
): Promise<Usage> {
  refuseUnknown(options, Object.keys(optionsSchema.entries));
  const parsed = parse(optionsSchema, options);
  if (!parsed.success) throw badInput(`Invalid usage options: ${parsed.message}.`);
  // The default keeps its deprecated name, because scripts read it in JSON and as a CSV header.
  const { of, by = of === undefined ? 'job' : 'giver', month, giver, taker } = parsed.output;
  const { donor = giver, submitter = taker } = parsed.output;
  if ((giver ?? donor) !== donor || (taker ?? submitter) !== submitter)
    throw badInput(
      'Invalid usage options: giver and taker must not differ from donor and submitter.',
    );
  const teams = parsed.output.teams.map(teamIn);
  const reply = await usageClient.listStatements(
    bus,
    { of, party: donor ?? submitter },
    { timeoutMs },
  );
  const { statements } = valueOf(reply, 'The usage could not be computed').body;
  if (of !== undefined && statements.length === 0)
    throw new LullError('not-found', 'No job or app with this id was found.');

  const matchesFilter = (line: UsageLine) =>
    (month ?? line.month) === line.month &&
    (donor ?? line.giver) === line.giver &&
    (submitter ?? line.taker) === line.taker;
  const sums = new Map<string, Label & { used: ResourceUsage }>();
  let total: ResourceUsage = { calls: 0, cpuMs: 0, unmetered: 0 };
  let complete =
    of === undefined || statements.every(({ pending, lines }) => pending === 0 || lines.length > 0);
  // Unread bundles may contain any donor.
  const mayMatch = (lines: readonly UsageLine[]) =>
    lines.length === 0 ||
    lines.some((line) => matchesFilter({ ...line, giver: donor ?? line.giver }));
  if (statements.some(({ unread, lines }) => unread !== undefined && mayMatch(lines)))
    complete = false;
  for (const statement of statements)
    for (const line of statement.lines.filter(matchesFilter)) {
      const { id, name } = by === 'team' ? teamOf(line, teams) : labelOf(by, statement, line);
      sums.set(id, { id, name, used: addUsed(sums.get(id)?.used ?? { unmetered: 0 }, line.used) });
      total = addUsed(total, line.used);
      if (statement.pending > 0 && line.used.unmetered !== 0) complete = false;
    }
  const rows = [...sums.values()]
    .map(({ used, ...label }) => ({ ...label, ...amountsOf(used, rates) }))
    .toSorted(
      (a, b) => (by === 'month' ? 0 : (b.cpuMs ?? 0) - (a.cpuMs ?? 0)) || (a.id < b.id ? 1 : -1),
    );
  const usage: Usage = { by, rows, total: amountsOf(total, rates), rates, complete };
  if (of === undefined || !parsed.output.files) return usage;
  // Apps and expired jobs have no results to read them from.
  const read =
    rows.length === 0
      ? undefined
      : await usageClient.listUsedFiles(bus, { job: jobId(of) }, { timeoutMs });
  const { files, pending } = read?.ok ? read.value.body : { files: [], pending: 0 };
  const mostFirst = files.toSorted(
    (a, b) => b.readBytes + b.writtenBytes - a.readBytes - a.writtenBytes,
  );
  return { ...usage, files: mostFirst, complete: complete && pending === 0 };
}

/**
 * Gives the final statement of a job that was just cancelled, or is about to be deleted, a moment to
 * reach its donors: the caller may be about to exit.
 */
export async function settleUsage(bus: Bus, of: string): Promise<void> {
  await usageClient.settleJob(bus, { job: jobId(of) }, { timeoutMs: settleMsMax });
}

function labelOf(by: Exclude<Usage['by'], 'team'>, statement: Statement, line: UsageLine): Label {
  if (by === 'job') return statement;
  if (by === 'month') return { id: line.month, name: line.month };
  const id = by === 'donor' || by === 'giver' ? line.giver : line.taker;
  return { id, name: nameOf(id) };
}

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

function amountsOf(used: ResourceUsage, rates: Rates | null): Amounts {
  const amounts = Object.fromEntries(
    resources.map((resource) => [resource, used[resource] ?? null]),
  ) as Record<Resource, number | null>;
  return { ...amounts, cost: rates && costOf(used, rates) };
}

function costOf(used: ResourceUsage, rates: Rates): number {
  const {
    calls = 0,
    cpuMs = 0,
    memoryMiBMs = 0,
    inputBytes = 0,
    outputBytes = 0,
    readBytes = 0,
    writtenBytes = 0,
  } = used;
  const cost =
    (rates.cpuHour * cpuMs) / hourMs +
    (rates.memoryGiBHour * memoryMiBMs) / 1_024 / hourMs +
    (rates.transferGiB * (inputBytes + outputBytes)) / 2 ** 30 +
    (rates.fileGiB * (readBytes + writtenBytes)) / 2 ** 30 +
    (rates.thousandCalls * calls) / 1_000;
  return Number(cost.toFixed(9));
}
