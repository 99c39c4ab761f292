import type { Job } from '../../../client/api/types.ts';
import { Notice } from '../../shell/shell.tsx';

/** What the input lacks of its source. Only the tab that submitted the job knows. */
export function InputNotes({ job: { notes, noteKinds } }: { job: Job }) {
  const shown = notes.filter((_, at) => noteKinds[at] === 'input');
  return shown.length === 0 ? null : <Notice tone="dusk">{shown.join(' ')}</Notice>;
}
