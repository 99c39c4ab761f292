import { count, plural } from '../../../data/text/format.ts';
import type { Coverage } from './result-store.ts';

/** Says which results a view lacks, and why; '' if it has them all. */
export function describeCoverage({ state, read, of }: Coverage): string {
  const share = `${count(read)} of ${plural(of, 'result')}`;
  return {
    complete: '',
    reading: `${share} read so far …`,
    unavailable: `This covers only ${share}. The holders of the others are not responding.`,
    full: `This covers only ${share}, because no more fit in the page’s memory. The downloads at the top of the page have them all.`,
  }[state];
}
