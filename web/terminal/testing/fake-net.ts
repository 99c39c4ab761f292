// A fake connection with one job and preset results, for tests of the command line and the gateway.
import type { NodeNet } from '../../client/node/connect.ts';
import type { Job, JobSpec, Result } from '../../client/api/types.ts';

export const jobId = 'f'.repeat(64);

export const valueAt = (index: number, value: unknown): Result => ({
  index,
  value,
  by: [],
  tookMs: 1,
});

export interface FakeNet {
  readonly net: NodeNet;
  /** The methods of the job that were called, with their arguments. */
  readonly calls: unknown[][];
  readonly submitted: Partial<JobSpec>[];
}

export function fakeNet(
  results: () => Iterable<Result> | AsyncIterable<Result>,
  ofJob: Partial<Job> = {},
  ofNet: Partial<NodeNet> = {},
): FakeNet {
  const calls: unknown[][] = [];
  const submitted: Partial<JobSpec>[] = [];
  const recorded = [
    'pause',
    'resume',
    'cancel',
    'attach',
    'delete',
    'extend',
    'release',
    'withdraw',
    'close',
    'retry',
    'setPriority',
    'setLayers',
  ].map((method) => [method, async (...args: unknown[]) => void calls.push([method, ...args])]);
  const job = {
    id: jobId,
    name: 'Squares',
    state: 'done',
    activity: { kind: 'ended' },
    reason: '',
    open: false,
    hasReduce: false,
    submitter: jobId,
    closable: true,
    notes: [],
    noteKinds: [],
    createdAt: 0,
    expiresAt: 0,
    progress: { items: 3, committed: 3, running: 0, failed: 0, ratePerSecond: 0, etaSeconds: null },
    ready: Promise.resolve(),
    subscribe: () => () => undefined,
    overview: async () => ({ spans: [], contributors: [] }),
    timing: async () => ({ ms: {}, advice: '', complete: true }),
    acknowledge: async () => undefined,
    async *stream() {
      yield* results();
    },
    ...Object.fromEntries(recorded),
    ...ofJob,
  } as Job;
  const submit = (spec: Partial<JobSpec>) => (submitted.push(spec), job);
  const net = {
    site: 'http://localhost:8787',
    self: { identity: jobId, name: 'calm-otter' },
    embedded: false,
    hasStrangers: false,
    closed: new Promise(() => undefined),
    map: (code: string, inputs: JobSpec['inputs'], options: object) =>
      submit({ ...options, code, inputs }),
    submit: async (spec: JobSpec) => submit(spec),
    job: () => job,
    find: async () => job,
    findJobs: async () => [job],
    soleCopies: async () => ({ jobs: [], files: [] }),
    peers: () => [],
    groups: () => [],
    close: async () => undefined,
    ...ofNet,
  } as NodeNet;
  return { net, calls, submitted };
}
