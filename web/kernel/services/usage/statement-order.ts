// Decides which of two statements of one job stands. Pure.
import { isNewer } from '../../gossip/gossip.ts';
import type { Statement } from '../../../protocol/contracts/usage.ts';
import { callsIn, withEarlierAmounts } from './compute-statement.ts';

const workIn = ({ lines }: Statement): string =>
  lines.map(({ month, giver, used }) => [month, giver, used.calls, used.cpuMs].join()).join();

/** Whether both statements credit the same items and time, whatever else they have measured. */
export const isSameWork = (a: Statement, b: Statement): boolean => workIn(a) === workIn(b);

const timeIn = ({ lines }: Statement): number =>
  lines.reduce((sum, { used }) => sum + (used.cpuMs ?? 0), 0);

/**
 * Returns a text that is equal for statements that say the same, whatever events they were made
 * from.
 */
export const contentOf = ({ lines, pending, unread, ended, final }: Statement): string =>
  JSON.stringify([lines, pending, unread, ended, final]);

export const isComplete = ({ pending, unread }: Statement): boolean => pending === 0 && !unread;

export function supersedes(next: Statement, previous: Statement): boolean {
  if (next.final !== previous.final) return next.final === true;
  const more = callsIn(next) - callsIn(previous);
  // Retries and withdrawals make a statement shrink. Unread bundles only make it look so.
  if (more !== 0 && (next.final || (more < 0 ? next : previous).unread)) return more > 0;
  const rank = (statement: Statement) => {
    const { unread = 0, pending, ended, events = 0 } = statement;
    return more === 0 ? [-unread, -pending, ended ? 1 : 0, events] : [events, callsIn(statement)];
  };
  return isNewer(rank(next), rank(previous));
}

/**
 * Applies a statement that was just made from the ledger. Measurements and bundles leave with their
 * holders, and before format 12 a cancel dropped the events. None of that may shrink the saved one.
 */
export function revised(saved: Statement, fresh: Statement, isCancelled: boolean): Statement {
  const more = callsIn(fresh) - callsIn(saved);
  const { unread: _unread, ...header } = fresh;
  const { lines, pending, events = 0 } = saved;
  if (more < 0 && (fresh.unread || isCancelled)) {
    const isWhole = !saved.unread && (saved.ended || -more >= (fresh.unread ?? 0));
    return { ...(isWhole ? header : fresh), lines, pending };
  }
  // This tab's ledger is behind that of the statement's author.
  if (more <= 0 && !fresh.ended && fresh.events! < events) return saved;
  if (fresh.pending === 0) return fresh;
  // Without measurements, the time of a moved item's earlier donors is missing too.
  const isSame =
    isSameWork(fresh, saved) ||
    (more === 0 && timeIn(fresh) < timeIn(saved) && fresh.events === events);
  return isSame && pending <= fresh.pending
    ? { ...fresh, lines, pending }
    : withEarlierAmounts(fresh, saved);
}
