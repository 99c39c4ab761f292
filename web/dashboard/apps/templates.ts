// Templates for a new app.
import type { AppSample } from '../samples/apps/app-sample.ts';
import { sql } from '../samples/apps/sql.ts';
import { whiteboard } from '../samples/apps/whiteboard.ts';

export interface AppTemplate extends AppSample {
  readonly kind: 'sample' | 'code' | 'program';
  /** An SVG path in a 24 × 24 box. */
  readonly icon: string;
}

const poll = `import type { CallTask } from 'lull';

// Counts votes: call it with "tea" or "coffee".
// The state starts as {} and persists between calls.
export function onCall(call: string, state: Record<string, number>, task: CallTask) {
  state[call] = (state[call] ?? 0) + 1;
  return state;
}
`;

export const appTemplates: readonly AppTemplate[] = [
  { ...sql, kind: 'sample', icon: 'M4 5h16v14H4ZM4 10h16M4 14.5h16M10 10v9' },
  { ...whiteboard, kind: 'sample', icon: 'M3 15C6 8 10 4 11 6S6 16 9 17s6-8 8-7-2 7 0 8 3-1 4-2' },
  {
    id: 'code',
    kind: 'code',
    name: 'Your own code',
    about: 'One function that gets each call and keeps its state',
    code: poll,
    icon: 'm8 8-4 4 4 4M16 8l4 4-4 4M13.5 5l-3 14',
  },
  {
    id: 'program',
    kind: 'program',
    name: 'A compiled program',
    about: 'Any WASI program that reads a line and prints an answer',
    code: '',
    icon: 'm5 7 5 5-5 5M13 17h6',
  },
];

/** @throws Error with a message for the user */
export async function fetchTemplateFiles({
  library,
  shared = {},
}: AppSample): Promise<{ library: string; shared: Record<string, Blob> }> {
  const files = await Promise.all(
    Object.entries(shared).map(async ([name, url]) => [name, await fetchBlob(url)] as const),
  );
  return {
    library: library === undefined ? '' : await (await fetchBlob(library)).text(),
    shared: Object.fromEntries(files),
  };
}

async function fetchBlob(url: string): Promise<Blob> {
  const response = await fetch(url).catch(() => undefined);
  if (response?.ok !== true)
    throw new Error(`Could not download ${url}, which this sample needs. Try again in a moment.`);
  return response.blob();
}
