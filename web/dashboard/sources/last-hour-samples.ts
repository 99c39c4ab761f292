// The last hour as evenly spaced samples: how many cores were busy, or why none was.
import type { ResourceState } from '../../protocol/contracts/resources.ts';
import { reasonLabel } from '../../protocol/donors/idle-reasons.ts';
import type { DonorWork } from './donor-work.ts';

export const activitySampleMs = 15_000;
const samplesMax = 3_600_000 / activitySampleMs;
/** Less than this share of a core is just the tail of a stopped part. */
const coresMin = 0.02;

export interface ActivitySample {
  /** Mean busy cores; 0 if nothing computed. */
  readonly cores: number;
  /** Why nothing computed: a reason code, 'preparing', 'ready' without work, or 'off'. */
  readonly reason: string;
}

export function activitySample(
  cores: number,
  resources: Pick<ResourceState, 'donating' | 'reason'> | undefined,
  work: DonorWork = 'none',
): ActivitySample {
  if (cores >= coresMin) return { cores, reason: '' };
  const reason = work === 'none' ? 'ready' : work === 'throttled' ? 'yielding' : 'preparing';
  return {
    cores: 0,
    reason: resources?.donating !== true ? 'off' : resources.reason.code || reason,
  };
}

export const withActivitySample = (
  hour: readonly ActivitySample[],
  latest: ActivitySample,
): readonly ActivitySample[] => [...hour.slice(1 - samplesMax), latest];

export type ActivityTone = 'tide' | 'dusk' | 'mute' | 'none';
export const activityToneOf = ({ reason }: ActivitySample): ActivityTone =>
  reason === '' ? 'tide' : reason === 'ready' ? 'mute' : reason === 'off' ? 'none' : 'dusk';

/** The label for a reason, addressed to the machine's user. */
function labelOf(reason: string): string {
  if (reason === '') return 'computing';
  if (reason === 'ready') return 'no work';
  if (reason === 'preparing') return 'preparing work';
  if (reason === 'off') return 'not donating';
  return reasonLabel(reason).replace('their owner', 'you').replace('their', 'your');
}

export interface ActivityTotal {
  readonly label: string;
  readonly tone: ActivityTone;
  readonly ms: number;
}

/** Total time per activity, the longest first. Reasons with the same label are merged. */
export function activityTotalsOf(hour: readonly ActivitySample[]): ActivityTotal[] {
  const found = new Map<string, ActivityTotal>();
  const add = (label: string, tone: ActivityTone, share: number) =>
    found.set(label, { label, tone, ms: (found.get(label)?.ms ?? 0) + share * activitySampleMs });
  for (const each of hour) {
    // Less than one core on average means that none was busy for the rest of the sample.
    const breaks = each.reason === '' ? Math.max(0, 1 - each.cores) : 0;
    add(labelOf(each.reason), activityToneOf(each), 1 - breaks);
    if (breaks >= coresMin) add('short breaks', 'mute', breaks);
  }
  return [...found.values()].toSorted((a, b) => b.ms - a.ms);
}

/**
 * Merges consecutive samples that look the same into one box: [first, end), counted from an hour
 * ago.
 */
export function activityBoxesOf(
  hour: readonly ActivitySample[],
): (ActivitySample & { readonly first: number; readonly end: number })[] {
  const boxes: (ActivitySample & { readonly first: number; end: number })[] = [];
  const begin = samplesMax - hour.length;
  hour.forEach(({ cores, reason }, i) => {
    const last = boxes.at(-1);
    const rounded = Math.round(cores * 10) / 10;
    if (last?.reason === reason && last.cores === rounded) last.end++;
    else boxes.push({ cores: rounded, reason, first: begin + i, end: begin + i + 1 });
  });
  return boxes;
}
export const samplesPerHour = samplesMax;
