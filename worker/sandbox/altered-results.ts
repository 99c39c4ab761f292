// Tells the submitter, once for each Worker and kind, that results will not arrive as they are.
import { alterationsOf } from '../../web/data/values/altered-values.ts';
import type { TaskLog } from './task-log.ts';

const noticed = new Set<string>();

export function noticeAlterations(result: unknown, log: Pick<TaskLog, 'notice'>): void {
  // A bundled Buffer is the usual way to return bytes.
  if (typeof result !== 'object' || result instanceof Uint8Array) return;
  try {
    for (const message of alterationsOf(result)) {
      if (!noticed.has(message)) log.notice(`Lull: the result changes on its way. ${message}`);
      noticed.add(message);
    }
  } catch {
    // The code may have replaced built-ins, which must not cost it a result that is encoded already.
  }
}
