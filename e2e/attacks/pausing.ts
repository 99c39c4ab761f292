// For the page under attack: a sandbox that a test pauses and resumes.
import { encodeValue } from '../../web/kernel/lib/encoding/value-codec.ts';
import { success } from '../../web/kernel/lib/outcome.ts';
import type { Sandbox } from '../../web/kernel/platform.ts';
import type {
  ListedFile,
  SandboxEvent,
  SandboxJob,
} from '../../web/kernel/protocol/sandbox/sandbox-types.ts';
import { decodeValue } from '../../web/data/values/decode-value.ts';

export interface PausableJob {
  readonly runtime: SandboxJob['runtime'];
  readonly code: string;
  readonly shared?: readonly (Omit<ListedFile, 'bytes'> & { readonly bytes: readonly number[] })[];
  readonly itemMs?: number;
  /** The frame's page. */
  readonly page?: string;
  /** How long each read of a shared file takes. */
  readonly readMs?: number;
  /** Lifts the deadline for pausing. */
  readonly isPatient?: boolean;
}

export interface SpanReport {
  /** 'finished', 'killed' by a failed pause, or why the sandbox died. */
  ended?: string;
  /** The last item's result, or its error. */
  value?: unknown;
  tookMs: number;
  /** Times since 1970. */
  readonly pauses: { askedAt: number; stoppedAt: number; resumedAt: number; memoryBytes: number }[];
}

const delay = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

export async function openPausable(sandbox: Sandbox, job: PausableJob) {
  const { runtime, code, shared = [], itemMs = 60_000, readMs = 0 } = job;
  const contents = shared.map(({ bytes }) => new Uint8Array(bytes));
  let listen!: (event: SandboxEvent) => void;
  const loaded = new Promise<SandboxEvent>((resolve) => (listen = resolve));
  const opened = await sandbox.open(
    {
      runtime,
      code,
      itemMs,
      version: 3,
      args: encodeValue(null),
      seed: 'ab'.repeat(32),
      epochMs: 0,
      shared: shared.map(({ role, path }, at) => ({ role, path, bytes: contents[at]!.length })),
      resultItemBytesMax: 2 ** 20,
    },
    {
      event: (event) => listen(event),
      read: ({ file, from, end }) =>
        delay(readMs).then(() => success([contents[file]!.subarray(from, end)])),
    },
  );
  if (!opened.ok) throw new Error(opened.fault.message);
  if ((await loaded).type !== 'ready') throw new Error(JSON.stringify(await loaded));
  const instance = opened.value;

  /** `progressed` resolves when the code calls `task.progress`. */
  function start(first: number, end = first + 1) {
    const report: SpanReport = { tookMs: 0, pauses: [] };
    let onProgress!: () => void;
    const progressed = new Promise<void>((resolve) => (onProgress = resolve));
    const done = new Promise<SpanReport>((resolve) => {
      listen = (event) => {
        if (event.type === 'progress') onProgress();
        if (event.type === 'results') {
          const { bytes, ends, errors, tookMs } = event.results;
          report.value = errors[0] ?? decodeValue(bytes.subarray(ends.at(-2)));
          for (const ms of tookMs) report.tookMs += ms;
        }
        if (event.type !== 'finished' && event.type !== 'dead') return;
        report.ended = event.type === 'dead' ? event.message : event.type;
        onProgress();
        resolve(report);
      };
    });
    instance.run({ first, end, offset: 0, inputs: { kind: 'range' }, careful: false });
    return { report, progressed, done };
  }

  /** Runs an item in bursts of `runMs`, once it has progressed, with pauses of these lengths. */
  async function interrupt(item: number, pausesMs: readonly number[], runMs = 40) {
    const { report, progressed, done } = start(item);
    await progressed;
    for (const pauseMs of pausesMs) {
      await delay(runMs);
      if (report.ended !== undefined) break;
      const askedAt = Date.now();
      const paused = await instance.pause();
      const stoppedAt = Date.now();
      if (paused !== undefined) await delay(pauseMs);
      const memoryBytes = paused?.memoryBytes ?? 0;
      report.pauses.push({ askedAt, stoppedAt, resumedAt: Date.now(), memoryBytes });
      if (paused === undefined) return { ...report, ended: report.ended ?? 'killed' };
      instance.resume();
    }
    return done;
  }

  return { instance, start, interrupt };
}
