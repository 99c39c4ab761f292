import type { DashboardDeps } from './deps.ts';
import { requestIdleDetection } from './idle-detection.ts';

export function startDonating({
  lull,
  durable,
}: Pick<DashboardDeps, 'lull' | 'durable'>): Promise<unknown> {
  requestIdleDetection();
  // Data stored for others should survive storage pressure. The browser may prompt the user, who
  // has just agreed to donate.
  void durable.ask();
  return lull.donate(true);
}
