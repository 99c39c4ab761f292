// Derives an object's health level and its description from the counts of its slices.
import { count, plural } from '../../data/text/format.ts';
import type { SliceHealth } from '../sources/object-source.ts';

export type SliceCell = 'online' | 'away' | 'missing';

export const sliceCellLabels: Record<SliceCell, string> = {
  online: 'online now',
  away: 'holder offline',
  missing: 'not stored yet',
};

/**
 * unreadable: fewer than k are online. bare: exactly k. thin: some are missing. whole: all are
 * online.
 */
export type HealthLevel = 'unreadable' | 'bare' | 'thin' | 'whole';

/** More cells could not be read at a glance, and no erasure code has more slices. */
const cellsMax = 16;

/** One cell per slice: online first, then offline, then missing. */
export function cellsOf({ n, held, online }: SliceHealth): readonly SliceCell[] {
  const here = Math.max(0, online);
  const known = Math.max(here, held);
  const all = Math.min(cellsMax, Math.max(n, known));
  return Array.from({ length: all }, (_, i) =>
    i < here ? 'online' : i < known ? 'away' : 'missing',
  );
}

export function healthLevelOf({ k, n, online }: SliceHealth): HealthLevel {
  if (online < k) return 'unreadable';
  // There may be more holders than there were users at upload time.
  if (online >= n && online > k) return 'whole';
  return online === k ? 'bare' : 'thin';
}

export interface HealthStatus {
  /** An object stored completely in this browser is at worst `bare`. */
  readonly level: HealthLevel;
  /** From the network, from this browser only, or not at present. */
  readonly readable: 'yes' | 'here' | 'no';
  readonly tone: 'tide' | 'dusk' | 'coral';
  /** Beside the cells: '5 of 6'. */
  readonly short: string;
  readonly message: string;
}

const tones = { unreadable: 'coral', bare: 'dusk', thin: 'dusk', whole: 'tide' } as const;

/** With `isCompleteHere`, this browser can read the object even if all its holders are offline. */
export function healthStatusOf(
  health: SliceHealth,
  isCompleteHere: boolean,
  repairing: boolean,
): HealthStatus {
  const networkLevel = healthLevelOf(health);
  const level = networkLevel === 'unreadable' && isCompleteHere ? 'bare' : networkLevel;
  const { n, held, online } = health;
  return {
    level,
    readable: networkLevel !== 'unreadable' ? 'yes' : isCompleteHere ? 'here' : 'no',
    tone: tones[level],
    short: `${online} of ${Math.max(n, held)}`,
    message: [
      describeHealth(networkLevel, health, isCompleteHere),
      repairing ? 'It is being repaired now.' : '',
    ]
      .filter((each) => each !== '')
      .join(' '),
  };
}

function describeHealth(
  level: HealthLevel,
  { k, n, held, online }: SliceHealth,
  isCompleteHere: boolean,
): string {
  const unit = k === 1 ? 'copy' : 'slice';
  const units = k === 1 ? 'copies' : 'slices';
  const all = Math.max(n, held);
  const are = online === 1 ? 'is' : 'are';
  if (level === 'unreadable') {
    const summary =
      online === 0
        ? `No ${unit} is online`
        : `Only ${online} of ${all} ${units} ${are} online, and ${k} are needed`;
    if (isCompleteHere) return `${summary}, but all of it is in this browser.`;
    return `${summary}: it cannot be read until more holders are back online.`;
  }
  if (held === 1) return 'Only one copy is stored. More are made as soon as other donors join.';
  const enough = k === 1 ? 'one is enough' : `any ${k} restore it`;
  if (online >= all) return `${all === 2 ? 'Both' : `All ${all}`} ${units} are online; ${enough}.`;
  const away = held - online;
  const missing = all - held;
  const rest = [
    away > 0 ? `${away} ${away === 1 ? 'is' : 'are'} offline` : '',
    missing > 0 ? `${missing} ${missing === 1 ? 'is' : 'are'} missing` : '',
  ].filter((each) => each !== '');
  const warning = level === 'bare' ? ' If one more holder leaves, it becomes unreadable.' : '';
  return `${online} of ${all} ${units} ${are} online, ${rest.join(', ')}; ${enough}.${warning}`;
}

/** Explains the loss estimate; shown once beside the numbers. */
export const riskExplanation =
  'Risk: the probability that it cannot be read when 3 in 10 holders are offline.';

/**
 * Formats a probability as '1 in 30 000', to one significant digit, since the estimate is no more
 * precise.
 */
export function formatOdds(probability: number): string {
  if (!Number.isFinite(probability)) return '–';
  if (probability >= 0.995) return 'certain';
  if (probability > 0.5) return 'more likely than not';
  if (probability < 1e-6) return 'under 1 in a million';
  const odds = 1 / probability;
  const step = 10 ** Math.floor(Math.log10(odds));
  return `1 in ${count(Math.round(odds / step) * step)}`;
}

/**
 * The risk as a short label, or the current state if the object is already unreadable from the
 * network.
 */
export function formatRisk(
  { readable }: Pick<HealthStatus, 'readable'>,
  lossEstimate: number,
): string {
  switch (readable) {
    case 'yes':
      return formatOdds(lossEstimate);
    case 'here':
      return 'only from here';
    case 'no':
      return 'cannot be read';
  }
}

/** The page heading, which reports the worst state among the user's objects. */
export function dataPageHeading(levels: readonly HealthLevel[] | null): string {
  if (levels === null) return 'Your data';
  if (levels.length === 0) return 'You have not uploaded anything yet';
  const of = (n: number) =>
    levels.length === 1
      ? 'Your object'
      : n === levels.length
        ? `Your ${count(n)} objects`
        : `${count(n)} of your ${count(levels.length)} objects`;
  const unreadable = levels.filter((level) => level === 'unreadable').length;
  if (unreadable > 0) return `${of(unreadable)} cannot be read right now`;
  const short = levels.filter((level) => level !== 'whole').length;
  if (short > 0)
    return `${of(short)} ${short === 1 ? 'needs' : 'need'} more donors to store ${short === 1 ? 'it' : 'them'}`;
  return `${of(levels.length)} ${levels.length === 1 ? 'is' : 'are'} safely stored`;
}

/** How long an object stays: 'expires in 13 days', or 'kept for 13 days, then while there is room'. */
export function formatRetention(
  { expires, softExpiry }: { readonly expires: number; readonly softExpiry?: true | undefined },
  now: number,
): string {
  const left = formatExpiresIn(expires - now);
  if (!softExpiry) return `expires ${left}`;
  return `kept ${expires > now ? `${left.replace('in', 'for')}, then ` : ''}while there is room`;
}

/** 'in 20 min', 'in 31 h', 'in 13 days'. */
export function formatExpiresIn(leftMs: number): string {
  if (leftMs <= 0) return 'now';
  const minutes = Math.ceil(leftMs / 60_000);
  if (minutes < 60) return `in ${minutes} min`;
  const hours = Math.round(leftMs / 3_600_000);
  return hours < 48 ? `in ${hours} h` : `in ${plural(Math.round(leftMs / 86_400_000), 'day')}`;
}
