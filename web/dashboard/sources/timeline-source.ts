import type { JobSummary } from '../../protocol/contracts/ledger.ts';
import type { Bus } from '../../platform/service.ts';
import type { ReadNumbering, Timeline, TimelineReader, TimelineView } from './timeline-reader.ts';

/** Returns a reader for one job. Its cache is freed with it. */
export type TimelineSource = () => (summary: JobSummary, view: TimelineView) => Promise<Timeline>;

export const timelineSource =
  (bus: () => Bus, readNumbering: ReadNumbering): TimelineSource =>
  () => {
    // Cursors into the ledger do not survive a restart of the kernel.
    let current: { readonly peer: string; readonly reader: TimelineReader } | undefined;
    return async (summary, view) => {
      const module = await import('./timeline-reader.ts');
      const { peer } = bus().self;
      if (current?.peer !== peer)
        current = { peer, reader: new module.TimelineReader(bus(), summary.id, readNumbering) };
      return current.reader.read(summary, view);
    };
  };
