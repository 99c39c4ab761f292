// The last hour as evenly spaced samples: how many cores were busy, or why none was.
import type { ResourceState } from '../../kernel/protocol/contracts/resources.ts';
import { reasonOfMany } from '../../kernel/protocol/reasons.ts';

export const momentMs = 15_000;
const momentsMax = 3_600_000 / momentMs;
/** Less than this share of a core is just the tail of a stopped part. */
const coresMin = 0.02;

export interface Moment {
  /** Mean busy cores; 0 if nothing computed. */
  readonly cores: number;
  /** Why nothing computed: a reason code, 'ready' if there was no work, 'off' if not donating. */
  readonly why: string;
}

export function moment(cores: number, resources: Pick<ResourceState, 'donating' | 'reason'> | undefined): Moment {
  if (cores >= coresMin) return { cores, why: '' };
  return { cores: 0, why: resources?.donating !== true ? 'off' : resources.reason.code || 'ready' };
}

export const withMoment = (hour: readonly Moment[], latest: Moment): readonly Moment[] => [...hour.slice(1 - momentsMax), latest];

export type Tone = 'tide' | 'dusk' | 'mute' | 'none';
export const toneOf = ({ why }: Moment): Tone => (why === '' ? 'tide' : why === 'ready' ? 'mute' : why === 'off' ? 'none' : 'dusk');

/** The label for a reason, addressed to the machine's user. */
function wordsOf(why: string): string {
  if (why === '') return 'computing';
  if (why === 'ready') return 'no work';
  if (why === 'off') return 'not donating';
  return reasonOfMany(why).replace('their owner', 'you').replace('their', 'your');
}

export interface Stretch {
  readonly label: string;
  readonly tone: Tone;
  readonly ms: number;
}

/** Total time per activity, the longest first. Reasons with the same label are merged. */
export function stretchesOf(hour: readonly Moment[]): Stretch[] {
  const found = new Map<string, Stretch>();
  for (const each of hour) {
    const label = wordsOf(each.why);
    found.set(label, { label, tone: toneOf(each), ms: (found.get(label)?.ms ?? 0) + momentMs });
  }
  return [...found.values()].toSorted((a, b) => b.ms - a.ms);
}

/** Merges consecutive samples that look the same into one box: [first, end), counted from an hour ago. */
export function boxesOf(hour: readonly Moment[]): (Moment & { readonly first: number; readonly end: number })[] {
  const boxes: (Moment & { readonly first: number; end: number })[] = [];
  const begin = momentsMax - hour.length;
  hour.forEach(({ cores, why }, i) => {
    const last = boxes.at(-1);
    const rounded = Math.round(cores * 10) / 10;
    if (last?.why === why && last.cores === rounded) last.end++;
    else boxes.push({ cores: rounded, why, first: begin + i, end: begin + i + 1 });
  });
  return boxes;
}
export const hourMoments = momentsMax;
