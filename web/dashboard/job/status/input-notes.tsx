import type { Job } from '../../../client/api/types.ts';
import { Notice } from '../../shell/shell.tsx';

/** What the input lacks of its source. Only the tab that submitted the job knows. */
export function InputNotes({ job: { notes } }: { job: Job }) {
  return notes.length === 0 ? null : <Notice tone="dusk">{notes.join(' ')}</Notice>;
}
