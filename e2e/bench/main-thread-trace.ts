// Records the tasks of a browser's main threads from its trace.
import type { Profile } from '../harness/profile.ts';

export interface TraceEvent {
  readonly name: string;
  readonly pid: number;
  readonly tid: number;
  /** Start time in microseconds. */
  readonly ts: number;
  /** Wall time and CPU time, in microseconds. */
  readonly dur?: number;
  readonly tdur?: number;
  readonly args: { readonly name?: string };
}

export const longest = (tasks: readonly TraceEvent[], by: 'dur' | 'tdur'): number =>
  tasks.reduce((most, task) => Math.max(most, task[by] ?? 0), 0) / 1_000;

/** Records the main-thread tasks of the profile's pages, until the returned function is called. */
export async function traced(profile: Profile): Promise<() => Promise<TraceEvent[]>> {
  const session = await profile.context.browser()!.newBrowserCDPSession();
  const events: TraceEvent[] = [];
  session.on('Tracing.dataCollected', ({ value }) => {
    for (const event of value as unknown as TraceEvent[])
      if (event.name === 'thread_name' || event.name.endsWith('RunTask')) events.push(event);
  });
  await session.send('Tracing.start', {
    traceConfig: { includedCategories: ['toplevel', '__metadata'] },
    transferMode: 'ReportEvents',
  });
  return async () => {
    const complete = new Promise((resolve) => session.once('Tracing.tracingComplete', resolve));
    await session.send('Tracing.end');
    await complete;
    const threads = new Set(
      events
        .filter(({ name, args }) => name === 'thread_name' && args.name === 'CrRendererMain')
        .map(threadOf),
    );
    return events.filter((event) => event.name !== 'thread_name' && threads.has(threadOf(event)));
  };
}

const threadOf = ({ pid, tid }: TraceEvent) => `${pid}/${tid}`;
