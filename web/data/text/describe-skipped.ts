// Accounts for the items that are missing from results which become another job's input.
import type { Span } from '../../lib/collections/range-map.ts';
import { countItems } from '../../lib/collections/range-list.ts';
import { count, plural } from './format.ts';

interface EarlierJob {
  readonly name: string;
  readonly state: string;
  readonly progress: { readonly items: number };
}

const listedRangesMax = 100;

/** Formats ascending ranges as in "2, 5–7, 11". */
function listIndices(ranges: readonly Span[]): string {
  const listed = ranges
    .slice(0, listedRangesMax)
    .map(([first, end]) => (end - first === 1 ? first : `${first}–${end - 1}`));
  const more = countItems(ranges.slice(listedRangesMax));
  return `${listed.join(', ')}${more > 0 ? ` and ${count(more)} more` : ''}`;
}

const endings: Readonly<Record<string, string>> = {
  cancelled: 'was cancelled, and ',
  failed: 'failed, and ',
};

export function describeShortfall({ name, state, progress }: EarlierJob, missing: number): string {
  const shortfall =
    missing === progress.items
      ? 'has no successful results'
      : missing === 0
        ? 'may not have received all of its input'
        : `has ${count(missing)} failed or missing ${missing === 1 ? 'result' : 'results'} among its ${plural(progress.items, 'item')}`;
  return `The job "${name}" ${endings[state] ?? ''}${shortfall}.`;
}

export function describeSkipped(job: EarlierJob, skipped: readonly Span[]): string {
  const missing = countItems(skipped);
  const shortfall = describeShortfall(job, missing);
  if (missing === 0) return shortfall;
  return `${shortfall} Skipped its ${missing === 1 ? 'item' : 'items'} ${listIndices(skipped)}. The others keep their order, and are numbered without gaps.`;
}
