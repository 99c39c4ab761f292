import type { Limits } from '../../protocol/contracts/resources.ts';
import type { DashboardDeps } from './deps.ts';
import { requestIdleDetection } from './idle-detection.ts';

/** Call it during the click, because browsers ask for permissions only then. */
export function startDonating(
  { lull, durable }: Pick<DashboardDeps, 'lull' | 'durable'>,
  limits?: Partial<Limits>,
): Promise<unknown> {
  requestIdleDetection();
  // Data stored for others should survive storage pressure. The browser may prompt the user, who
  // has just agreed to donate.
  void durable.ask();
  return lull.donate(true, limits);
}
