// Derives this machine's contribution from its receipts: totals, time per day, a shareable summary
// and a CSV file.
import type { UsageRow } from '../../client/api/usage-types.ts';
import { csvLine } from '../../data/text/csv/write-csv.ts';
import type { Receipt } from '../sources/donor-source.ts';
import { count, duration, plural } from '../../data/text/format.ts';

export interface MachineContribution {
  readonly jobs: number;
  /** How many of the jobs were other people's. */
  readonly helped: number;
  readonly submitters: number;
  readonly parts: number;
  readonly items: number;
  readonly cpuMs: number;
  /** The share that went to other people's jobs. */
  readonly forOthers: { readonly parts: number; readonly cpuMs: number };
  readonly bytes: number;
  /** ms since 1970; null if there are no receipts. */
  readonly since: number | null;
}

export function machineContributionOf(
  receipts: readonly Receipt[],
  self: string,
): MachineContribution {
  const others = receipts.filter(({ submitter }) => submitter !== self);
  const sum = (of: (receipt: Receipt) => number, over = receipts) =>
    over.reduce((all, receipt) => all + of(receipt), 0);
  return {
    jobs: receipts.length,
    helped: others.length,
    submitters: new Set(others.map(({ submitter }) => submitter)).size,
    parts: sum(({ parts }) => parts),
    items: sum(({ items }) => items),
    cpuMs: sum(({ cpuMs }) => cpuMs),
    forOthers: {
      parts: sum(({ parts }) => parts, others),
      cpuMs: sum(({ cpuMs }) => cpuMs, others),
    },
    bytes: sum(({ bytes }) => bytes),
    since:
      receipts.length === 0
        ? null
        : receipts.reduce(
            (earliest, { firstAt }) => Math.min(earliest, firstAt),
            Number.POSITIVE_INFINITY,
          ),
  };
}

const dayMs = 86_400_000;

export interface DailyContribution {
  /** The start of the day in local time, in ms since 1970. */
  readonly at: number;
  readonly cpuMs: number;
}

/**
 * CPU time of the last `days` days, today last. A receipt that spans several days is spread over
 * them by time.
 */
export function contributionByDay(
  receipts: readonly Receipt[],
  now: number,
  days: number,
): DailyContribution[] {
  const today = new Date(now);
  const starts = Array.from({ length: days + 1 }, (_, i) =>
    new Date(today.getFullYear(), today.getMonth(), today.getDate() - days + 1 + i).getTime(),
  );
  return starts.slice(0, days).map((at, i) => {
    const end = starts[i + 1]!;
    const cpuMs = receipts.reduce((sum, { firstAt, lastAt, cpuMs: totalMs }) => {
      // A receipt of zero length still falls on one day.
      const length = Math.max(1, lastAt - firstAt);
      const overlap = Math.min(end, firstAt + length) - Math.max(at, firstAt);
      return overlap <= 0 ? sum : sum + (totalMs * overlap) / length;
    }, 0);
    return { at, cpuMs };
  });
}

/** The number of calendar days from `since` to `now`, inclusive. */
export function daysSince(since: number, now: number): number {
  const [first, last] = [new Date(since), new Date(now)].map((date) =>
    Date.UTC(date.getFullYear(), date.getMonth(), date.getDate()),
  );
  return Math.max(1, (last! - first!) / dayMs + 1);
}

/** 'since Tuesday', 'since 3 March': a day of the last week by its name. */
export function formatSince(since: number, now: number): string {
  const date = new Date(since);
  if (now - since < 6 * dayMs) {
    const same = new Date(now).toDateString() === date.toDateString();
    return same
      ? 'since today'
      : `since ${new Intl.DateTimeFormat('en', { weekday: 'long' }).format(date)}`;
  }
  const year =
    new Date(now).getFullYear() === date.getFullYear() ? {} : ({ year: 'numeric' } as const);
  return `since ${new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'long', ...year }).format(date)}`;
}

/** A sentence to share. It counts only other people's jobs, if there are any. */
export function formatShareText(
  name: string,
  { cpuMs, parts, helped, forOthers }: MachineContribution,
): string {
  const shown = helped === 0 ? { cpuMs, parts } : forOthers;
  return `${name} donated ${duration(shown.cpuMs)} of idle computer time to ${helped === 0 ? 'Lull' : `${plural(helped, 'job')} of other people`}: ${count(shown.parts)} ${shown.parts === 1 ? 'part' : 'parts'} computed.`;
}

const csvColumns = [
  'job',
  'name',
  'submitter',
  'code_hash',
  'from',
  'until',
  'parts',
  'items',
  'items_failed',
  'cpu_seconds',
  'result_bytes',
  'kind',
] as const;
type CsvRow = Partial<Record<(typeof csvColumns)[number], string | number | null>>;

const secondsOf = (ms: number) => Math.round(ms) / 1_000;

/** One row for each job or app, RFC 4180. An app's items are its calls. */
export function contributionCsv(receipts: readonly Receipt[], apps: readonly UsageRow[]): string {
  const rows: CsvRow[] = [
    ...receipts.map((receipt) => ({
      job: receipt.job,
      name: receipt.name,
      submitter: receipt.submitter,
      code_hash: receipt.codeHash,
      from: new Date(receipt.firstAt).toISOString(),
      until: new Date(receipt.lastAt).toISOString(),
      parts: receipt.parts,
      items: receipt.items,
      items_failed: receipt.failed,
      cpu_seconds: secondsOf(receipt.cpuMs),
      result_bytes: receipt.bytes,
      kind: 'job',
    })),
    ...apps.map((app) => ({
      job: app.id,
      name: app.name,
      items: app.calls,
      cpu_seconds: secondsOf(app.cpuMs ?? 0),
      result_bytes: app.outputBytes,
      kind: 'app',
    })),
  ];
  return [csvColumns, ...rows.map((row) => csvColumns.map((column) => row[column] ?? ''))]
    .map((cells) => csvLine(cells))
    .join('');
}
