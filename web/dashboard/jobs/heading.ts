// The heading of the Jobs page. Pure.
import type { DisplayState } from '../components/display-state.ts';

/** `mine` is null while the jobs are loading. */
export function jobsHeadingOf(mine: readonly DisplayState['state'][] | null): string {
  if (mine === null) return 'Your jobs';
  if (mine.length === 0) return 'You have no jobs yet';
  const of = (state: DisplayState['state']) => mine.filter((each) => each === state).length;
  const [running, queued] = [of('running'), of('queued')];
  if (running > 0)
    return running === 1 ? 'One of your jobs is running' : `${running} of your jobs are running`;
  if (queued > 0)
    return queued === 1
      ? 'One of your jobs is waiting for an idle machine'
      : `${queued} of your jobs are waiting for idle machines`;
  const waiting = of('waiting');
  if (waiting > 0)
    return waiting === 1 ? 'One of your jobs is waiting' : `${waiting} of your jobs are waiting`;
  return of('loading') + of('unknown') > 0 ? 'Your jobs' : 'None of your jobs is running';
}
