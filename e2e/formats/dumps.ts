// The checked-in dumps of each storage format: what a release stored, and what it read back.
import { readFileSync, writeFileSync } from 'node:fs';
import { gunzipSync, gzipSync } from 'node:zlib';
import { parse, stringify } from 'devalue';
import type { Page } from 'playwright';
import type { Lull, ObjectRef } from '../../web/client/api/types.ts';
import type { BrowserDump } from './browser-dump.ts';

/** The commit that introduced each format. */
export const formats = new Map([
  [1, '8334c88'],
  [2, 'f0c8a37'],
  [3, '171ff28'],
  [4, 'cef57d7'],
  [5, 'd810ccb'],
  [6, '871b50c'],
  [7, 'df9431dc'],
  [8, 'cb7bf849'],
  [9, '2f1f28e9'],
  [10, '6634567b'],
  [11, 'ef48a945'],
  [12, '8c116dcd'],
  [13, 'cbad8978'],
  [14, '1ee41972'],
  [15, '3052a4c3'],
  [16, 'd3c086ac'],
  [17, 'ddbe54d9'],
  [18, '94647419'],
  [19, 'd414817a'],
  [20, 'c6df0667'],
  [21, '2c9f71ec'],
  [22, '4dfaa173'],
  [23, '2f3301a6'],
  [24, 'f4344fc6'],
  [25, '709ba33d'],
  [26, '012c5e9a'],
  [27, 'b7ec6d74'],
]);

/** The first format that has each of these. */
export const since = {
  checkpoints: 2,
  apps: 2,
  shards: 3,
  layerModules: 4,
  raftLogs: 4,
  statements: 4,
  storeNodes: 4,
  pythonCalls: 5,
  forks: 6,
  packs: 8,
  transientJobs: 9,
  releases: 11,
  retention: 12,
  raisedCalls: 13,
  reruns: 13,
  itemPieces: 14,
  currentIntegers: 16,
  withdrawals: 17,
  reusedResults: 18,
  storedValues: 19,
  signedStatements: 19,
  errorFields: 20,
  attachedJobs: 22,
  roster: 23,
  valueGraphs: 24,
  localSettings: 24,
  fileDates: 24,
  thirdVotingRules: 25,
  drafts: 26,
  keptFiles: 26,
  packageLocks: 27,
} as const;

/** Longer than one segment. */
export const fileText = 'The tide comes in at six.\n'.repeat(45_000);

/** In the browser's own storage service. */
export const storedValue = {
  uri: 'lull://self/self/storage/values/tide',
  value: { high: [6, 18] },
};

/** The job of this name has failed with these fields in its error. */
export const errorFields = { job: 'With error fields', code: 'E_EMPTY', cause: 'Offline.' };

/** The name of a donor in another group, which has left. */
export const farDonorName = 'Amira';

export interface Dump {
  readonly browser: BrowserDump;
  /** The files of the folder of a store node in the browser's group, by their names. */
  readonly storeNode?: Readonly<Record<string, Uint8Array>>;
  readonly identity: string;
  /** Holds `fileText`. */
  readonly file: ObjectRef;
  /** What the release read from each finished job, by the job's id. */
  readonly finished: Readonly<Record<string, JobContents>>;
  /** `calls`: the number of items in its final statement. */
  readonly cancelled: { readonly id: string; readonly calls?: number };
  readonly deleted?: string;
  /** The new expiry of the `unfinished` job, which then also holds `file`. */
  readonly extendedTo?: number;
  /** Doubles the range [0, 20), of which it has computed the first half. */
  readonly unfinished: string;
  /** Paused, open jobs. Each has a result for its first item, 1, and a checkpoint of its second. */
  readonly interrupted?: { readonly js: string; readonly python: string; readonly wasi: string };
  /** The program of the job `wasi`, as the release's `lull prepare` wrote it. */
  readonly prepared?: ObjectRef;
  /** Each has been called with 'before'. */
  readonly apps?: { readonly list: string; readonly notes: string };
}

export type JobContents = Awaited<ReturnType<typeof readJobWith>>;

/** Uses only what the API of every release has. It is serialised into pages. */
export async function readJobWith(lull: Lull, id: string) {
  const job = await lull.find(id);
  const state = await job.done;
  // One job has withdrawn items. Earlier releases ignore the option.
  const results = await job.results({ partial: true });
  // A File can neither leave the page nor be dumped, so a program's files are read as text.
  for (const result of results) {
    const value = 'value' in result ? result.value : undefined;
    const { files = {} } = Object(value) as { files?: Record<string, Blob | string> };
    for (const [path, file] of Object.entries(files)) files[path] = await (file as Blob).text();
  }
  return {
    name: job.name,
    state,
    code: (await job.source()).code,
    inputs: await job.inputs(0, results.length),
    results: results.map((result) => ({
      by: result.by,
      ...('value' in result ? { value: result.value } : { error: result.error.message }),
    })),
  };
}

export const readJob = async (page: Page, id: string): Promise<JobContents> =>
  (await page.evaluateHandle(() => globalThis.lull)).evaluate(readJobWith, id);

const fileOf = (format: number) => new URL(`format-${format}.json.gz`, import.meta.url);

export const loadDump = (format: number): Dump =>
  parse(gunzipSync(readFileSync(fileOf(format))).toString()) as Dump;

export const saveDump = (format: number, dump: Dump): void =>
  writeFileSync(fileOf(format), gzipSync(stringify(dump), { level: 9 }));
