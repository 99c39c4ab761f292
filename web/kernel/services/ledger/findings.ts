// What checking has cost and found in a job, for its submitter. It decides nothing.
import { checksPerAnswerMax, type Findings } from '../../protocol/votes.ts';
import { allAnswers, isNear, opinionOf, type Part } from './answers.ts';

export function findingsIn(parts: readonly Part[]): Omit<Findings, 'disputed' | 'problem'> {
  const repeated = parts.flatMap(({ sampled }) => sampled?.repeated ?? []);
  const times = parts.map(timesOf);
  const onceMs = sum(times.map(({ once }) => once));
  return {
    price: onceMs > 0 ? sum(times.map(({ spent }) => spent)) / onceMs : 0,
    nearly: parts.filter(differsInLastDigits).length,
    intervals: repeated.length,
    faults: repeated
      .filter(({ body }) => !body.same)
      .slice(0, checksPerAnswerMax)
      .map(({ identity, body: { item, interval, intervals, by } }) => ({ item, interval, intervals, by, foundBy: identity })),
  };
}

/** Why these parts' answers differ, if it is known not to be the job's function. `problem` is the comparator's. */
export function causeIn(parts: readonly Part[], problem: string): string | undefined {
  if (problem !== '') return `Results could not be compared. ${problem}`;
  return parts.some(differsInLastDigits)
    ? 'Answers differ in the last digits, as browsers do. Submit the job with a tolerance, or for one engine only.'
    : undefined;
}

function differsInLastDigits(part: Part): boolean {
  const answers = [...part.answers.values()];
  return answers.some((a) => answers.some((b) => opinionOf(part, a, b) === false && isNear(a, b)));
}

/** A part that nobody has computed from its beginning is left out: the ledger does not know how long it takes. */
function timesOf(part: Part): { readonly once: number; readonly spent: number } {
  const { answers, relayed, sampled, verdict } = part;
  const timed = [...(answers.size > 0 ? answers : relayed).values()];
  if (verdict === undefined || timed.length === 0) return { once: 0, spent: 0 };
  const events = [...allAnswers(part).map(({ event }) => event), ...(sampled?.repeated ?? [])];
  const once = sum(timed.map(({ event }) => event.body.tookMs)) / timed.length;
  // The answer of a shared lane has only its last stretch's time, but stands for a whole computation.
  return { once, spent: sum(events.map(({ body }) => body.tookMs)) + relayed.size * once };
}

const sum = (amounts: readonly number[]): number => amounts.reduce((total, amount) => total + amount, 0);
