// What is said of how a job stands in the group. Pure, so that every sentence has a test.
import type { Journey, MemberStanding, Standing } from '../../sdk/types.ts';
import type { Tone } from '../pieces/pieces.tsx';
import { count, duration, percent, plural, ticking } from '../view/format.ts';

export interface Doing {
  readonly tone: Tone;
  /** In a word or two. */
  readonly word: string;
  /** Beside it. */
  readonly more: string;
}

/** What one member does of the job now. */
export function doingOf({ answered, runs, claimed, why }: MemberStanding): Doing {
  if (!answered) return { tone: 'coral', word: 'silent', more: why };
  if (runs.length > 0) {
    const items = runs.reduce((sum, run) => sum + run.items, 0);
    const finished = runs.reduce((sum, run) => sum + run.finished, 0);
    const ahead = claimed > runs.length ? `, ${plural(claimed - runs.length, 'more part')} claimed ahead` : '';
    return {
      tone: 'tide',
      word: `runs ${plural(runs.length, 'part')}`,
      more: `${count(finished)} of ${plural(items, 'item')} done${ahead}`,
    };
  }
  if (claimed > 0) return { tone: 'tide', word: `has ${plural(claimed, 'part')}`, more: 'It is about to begin, or hands in what it did.' };
  return { tone: 'mute', word: 'nothing', more: why };
}

/** '2 of 5 members work on it. 3 parts wait in this group, 4 are claimed.' */
export function queueSentence({ members, waiting, claimed, lentItems, homeGroup }: Standing): string {
  const working = members.filter((member) => member.claimed > 0).length;
  const who =
    working === 0
      ? claimed > 0
        ? 'Whoever has a part of it has not answered.'
        : lentItems > 0 || homeGroup !== undefined
          ? 'Nobody in this group works on it.'
          : 'Nobody works on it.'
      : `${working} of ${plural(members.length, 'member')} ${working === 1 ? 'works' : 'work'} on it.`;
  const parts = `${plural(waiting, 'part waits', 'parts wait')} in this group's queue, ${claimed === 1 ? '1 is' : `${count(claimed)} are`} claimed.`;
  const leased = lentItems === 0 ? '' : ` ${plural(lentItems, 'item is', 'items are')} leased to other groups.`;
  const home = homeGroup === undefined ? '' : ` Group ${homeGroup} coordinates the job.`;
  return `${who} ${parts}${leased}${home}`;
}

/** 'Item 3 so far: 12 min with quiet-otter, 40 min with brief-crow.' */
export const journeyWords = ({ item, stretches }: Journey): string =>
  `Item ${item} so far: ${stretches.map(({ name, ms }) => `${duration(ms)} with ${name}`).join(', ')}.`;

/** Who computes a long item now, and what it costs if they vanish. */
export function presentWords({ now }: Journey): string {
  if (now === undefined) return 'It is saved: the next donor goes on from there.';
  const where = `Now with ${now.name}${now.progress === null ? '' : `, at ${percent(now.progress)}`}`;
  if (now.moving) return `${where}, and being copied to another donor while it runs.`;
  const atMost = ticking(now.unsavedMsMax);
  return `${where}. If that machine went off, up to ${atMost} of work would be lost.`;
}

/** A job of which nothing is claimed here, nor leased to another group, waits for somebody. Only its home can tell. */
export const nobodyWorks = ({ members, claimed, lentItems, homeGroup }: Standing): boolean =>
  homeGroup === undefined && claimed === 0 && lentItems === 0 && members.every((member) => member.claimed === 0);
