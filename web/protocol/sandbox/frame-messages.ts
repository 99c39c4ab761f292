// The messages between the page, the relay in the sandbox frame and the untrusted Worker.
// Everything that the Worker posts is hostile until `parseWorkerMessage` has validated it. The page
// validates again what the frame forwards, because the frame shares a process with the Worker. No
// value is decoded here: results stay bytes.
import { isFile, type FileLike } from '../../lib/encoding/file-values.ts';
import { isIsolated, staysWarm } from '../jobs/runtimes.ts';
import { errorFieldsBytesMax, checkpointValueBytesMax, stateBytesMax } from '../limits.ts';
import type { Layer } from '../jobs/syscall-layer-types.ts';
import type {
  FileRange,
  ListedFile,
  LogLine,
  ProbeMeasurement,
  SandboxError,
  SandboxEvent,
  SandboxJob,
  SandboxResults,
  SandboxSpan,
  SaveOptions,
} from './sandbox-types.ts';
import { parseMemoryReport, type MemoryReport } from './memory-use.ts';
import { parseMeteredUsage } from '../usage/sandbox-metering.ts';

/**
 * Flow control: how many result messages the Worker may have in flight. The page returns a credit
 * for each one it has consumed.
 */
export const sandboxCreditsMax = 64;
/**
 * Finished results are sent when this much time has passed since the last ones, or this many bytes
 * or items are waiting. If the sandbox is stopped, what was not sent is computed again; but each
 * message costs the page, the frame's process and the browser half a millisecond or more.
 */
export const flushEveryMs = 50;
export const flushBytes = 64 * 1024;
export const flushItems = 16_384;
/** Code that can yield does so this often, so that the Worker hears a request to pause or save. */
export const sliceMs = 15;
/** The most items in one span. The executor splits longer runs. */
export const spanItemsMax = 65_536;

export const errorNameCharsMax = 100;
export const errorMessageCharsMax = 1_000;
export const errorStackCharsMax = 2_000;
export const logCharsMax = 2_000;

/**
 * Logs and progress: how often the runtime sends them, how many lines a span may log, and the rate
 * above which the relay reports a flood.
 */
export const logEveryMs = 100;
export const progressEveryMs = 100;
export const logLinesMax = 1_000;
export const chatterBurstMax = 120;
export const chatterPerSecondMax = 60;

/** How many requests the Worker may have pending, and how many bytes one may read. */
export const pendingRequestsMax = 8;
export const readBytesMax = 1024 * 1024;

/** The engine of a runtime other than JavaScript: its script (worker/engines) and its assets. */
export interface EngineFiles {
  readonly script: FileLike;
  readonly assets: Readonly<Record<string, FileLike>>;
}

/**
 * A numbered request from the Worker: to read a range of a shared file, or to store an item's
 * state.
 */
export type WorkerRequest =
  | { readonly t: 'ask'; readonly id: number; readonly range: FileRange }
  | { readonly t: 'keep'; readonly id: number; readonly index: number; readonly state: Uint8Array };
export interface HostResponse {
  readonly t: 'answer';
  readonly id: number;
  /**
   * The requested bytes. A Blob, because sending a large buffer to another process blocks the page.
   */
  readonly file?: FileLike;
  /** The error message; '' on success. */
  readonly message: string;
}

/**
 * The page requests the running item's state, and gets exactly one response. With `stay` the item
 * remains paused.
 */
export interface SaveRequest {
  readonly t: 'save';
  readonly stay: boolean;
  readonly options?: SaveOptions | undefined;
}
/** Replaces the job's layers. */
export interface SetLayers {
  readonly t: 'layers';
  readonly layers: readonly Layer[];
}
/**
 * `state` is a Blob, because it may be as large as the program's memory. Null if there is none, or
 * it is too large.
 */
export interface SavedStateMessage {
  readonly t: 'saved';
  readonly index: number;
  readonly follows: boolean;
  readonly state: FileLike | null;
}

/** The item has paused, as a `SaveRequest` with `stay` requested, and its state is being copied. */
export interface StillMessage {
  readonly t: 'still';
}

/**
 * Trusted only from compiled programs: JavaScript and Python share the Worker's realm, and could
 * send it and keep computing.
 */
export const isStillMessage = (
  data: unknown,
  job: Pick<SandboxJob, 'runtime' | 'modules'> | undefined,
): boolean => job !== undefined && isIsolated(job) && record(data)?.['t'] === 'still';

/**
 * The state from which the next span's first item resumes: the first `keep` chunks that the Worker
 * already has, then these Blobs.
 */
export interface RestoreMessage {
  readonly t: 'restore';
  readonly keep: number;
  readonly pieces: readonly FileLike[];
  /** No span follows yet. The Worker prepares for it, and responds with 'preloaded'. */
  readonly isAhead: boolean;
}

/** `forGood`: the frame is about to be removed. */
export interface PauseRequest {
  readonly t: 'pause';
  readonly forGood: boolean;
}

/** No job code runs any more. */
export interface PausedMessage {
  readonly t: 'paused';
}

export const isPausedMessage = (data: unknown): boolean => record(data)?.['t'] === 'paused';

/** Blob URLs for the Worker to wait on, in order. `control` stays valid as long as the frame. */
export interface TicketsMessage {
  readonly t: 'tickets';
  readonly tickets: readonly string[];
  readonly control: string;
}

/** The relay's first message. Without a `counter` in shared memory, the Worker issues tickets. */
export interface SafepointSetup {
  readonly t: 'safepoints';
  /** Authenticates the Worker's `SafepointMessage`s. The job's code never sees it. */
  readonly token: string;
  readonly counter: Int32Array | undefined;
}

export type SafepointMessage = { readonly token: string } & (
  | { readonly t: 'ticket'; readonly url: string }
  /** Repeated for as long as the Worker blocks at this value of the counter. */
  | { readonly t: 'blocked'; readonly count: number; readonly isCompiling: boolean }
);

/** The Worker responds to `on` with 'suspended'. Unlike a pause, that proves nothing. */
export interface ThrottleRequest {
  readonly t: 'throttle';
  readonly on: boolean;
}

/** The response to 'rewind'. If `isClean`, another 'open' may follow. */
export interface RewoundMessage {
  readonly t: 'rewound';
  readonly isClean: boolean;
}

export type SentSpan = Omit<SandboxSpan, 'restored'>;

export type HostToFrame =
  /**
   * `engine`: for every runtime but JavaScript, which is built into the sandbox page. `modules`:
   * the sources of `job.modules`. After a rewind, the first job's engine and code cache stay.
   */
  | {
      readonly t: 'open';
      readonly job: SandboxJob;
      readonly engine?: EngineFiles;
      readonly modules?: readonly FileLike[];
      readonly codeCache?: FileLike | undefined;
    }
  | HostResponse
  | SaveRequest
  | SetLayers
  | RestoreMessage
  | { readonly t: 'run'; readonly span: SentSpan }
  | ThrottleRequest
  | PauseRequest
  | { readonly t: 'resume' }
  | { readonly t: 'rewind' }
  | { readonly t: 'grant' }
  | { readonly t: 'taken'; readonly messages: number }
  | { readonly t: 'ping'; readonly n: number };

export type FrameToHost =
  | { readonly t: 'up' }
  | { readonly t: 'pausable' }
  | { readonly t: 'suspended' }
  | PausedMessage
  | MemoryReport
  | { readonly t: 'preloaded' }
  | RewoundMessage
  | { readonly t: 'event'; readonly event: SandboxEvent; readonly lines?: readonly LogLine[] }
  | { readonly t: 'probe'; readonly reading: ProbeMeasurement }
  | WorkerRequest
  | SavedStateMessage
  /**
   * `stalledMs`: for how long the relay has seen the code loading or the current item running; 0 if
   * nothing runs.
   */
  | { readonly t: 'pong'; readonly n: number; readonly stalledMs: number };

/** An engine as the Worker can import it. */
export interface ImportableEngine {
  readonly url: string;
  readonly assets: EngineFiles['assets'];
}

export type FrameToWorker =
  | {
      readonly t: 'open';
      readonly url: string;
      readonly job: SandboxJob;
      readonly moduleUrls: readonly string[];
      readonly engine?: ImportableEngine;
      readonly codeCache?: FileLike | undefined;
    }
  | HostResponse
  | SaveRequest
  | SetLayers
  | RestoreMessage
  | { readonly t: 'run'; readonly span: SentSpan }
  | ThrottleRequest
  | (PauseRequest & { readonly token: string })
  | SafepointSetup
  | { readonly t: 'resume' }
  | { readonly t: 'rewind' }
  | TicketsMessage
  /** The machine slept for this long during the latest item, which the Worker need not rest for. */
  | { readonly t: 'slept'; readonly ms: number }
  | { readonly t: 'credits'; readonly messages: number };

/** Such a sandbox stays open while others use its core, so it holds the core until it is idle. */
export const reportsIdle = (job: SandboxJob): boolean => job.app === true || staysWarm(job);

export type WorkerToFrame =
  | { readonly t: 'ready' }
  /** If it `reportsIdle`, after loading and after each span: nothing that it has started still runs. */
  | { readonly t: 'idle' }
  /** The code yields, so a pause is worth trying. Only a hint. */
  | { readonly t: 'pausable' }
  | MemoryReport
  | (PausedMessage & { readonly token: string })
  | { readonly t: 'preloaded' }
  | RewoundMessage
  | { readonly t: 'failed'; readonly error: SandboxError; readonly isEngine?: true }
  /** `lines`: what these items wrote to their logs and was not sent yet. */
  | { readonly t: 'results'; readonly results: SandboxResults; readonly lines: readonly LogLine[] }
  | { readonly t: 'progress'; readonly index: number; readonly fraction: number }
  | { readonly t: 'log'; readonly lines: readonly LogLine[] }
  | WorkerRequest
  | SavedStateMessage
  /** How much of the processor the Worker got between two items. */
  | { readonly t: 'probe'; readonly reading: ProbeMeasurement };

/**
 * What may come next: the first item without a result, one past the last, and the largest result.
 */
export interface ExpectedResults {
  readonly next: number;
  readonly end: number;
  readonly resultItemBytesMax: number;
}

/** The fields of a job that determine which requests its Worker may make. */
export type RequestPermissions = Pick<SandboxJob, 'shared' | 'checkpoints' | 'resultItemBytesMax'>;

/**
 * Undefined if the message is not a request. 'wrong' if it asks for something that the job does not
 * have.
 */
export function parseWorkerRequest(
  data: unknown,
  job: RequestPermissions | undefined,
): WorkerRequest | 'wrong' | undefined {
  const message = record(data);
  if (message?.['t'] === 'keep')
    return (job?.checkpoints === true && parseKeep(message, checkpointBytesMaxOf(job))) || 'wrong';
  if (message?.['t'] !== 'ask') return undefined;
  const shared: readonly ListedFile[] = job?.shared ?? [];
  const { id } = message;
  const range = record(message['range']);
  const { file, from, end } = range ?? {};
  const [position, first, last] = [file, from, end].map((value) =>
    typeof value === 'number' && Number.isSafeInteger(value) ? value : -1,
  );
  const listed = shared[position!];
  if (typeof id !== 'number' || !Number.isSafeInteger(id) || listed === undefined) return 'wrong';
  if (first! < 0 || last! <= first! || last! > listed.bytes || last! - first! > readBytesMax)
    return 'wrong';
  return { t: 'ask', id, range: { file: position!, from: first!, end: last! } };
}

export const checkpointBytesMaxOf = ({ resultItemBytesMax }: RequestPermissions): number =>
  Math.min(resultItemBytesMax, checkpointValueBytesMax);

function parseKeep(
  { id, index, state }: Record<string, unknown>,
  bytesMax: number,
): WorkerRequest | undefined {
  const areIntegers = [id, index].every(
    (value) => Number.isSafeInteger(value) && (value as number) >= 0,
  );
  if (!areIntegers || !(state instanceof Uint8Array) || state.length > bytesMax) return undefined;
  return { t: 'keep', id: id as number, index: index as number, state: owned(state) };
}

/**
 * Undefined if the message is not a saved state. 'wrong' if it was not requested, is too large, or
 * is not of an item that may be running.
 */
export function parseSavedState(
  data: unknown,
  expected: Pick<ExpectedResults, 'end'> | undefined,
  asked: boolean,
): SavedStateMessage | 'wrong' | undefined {
  const message = record(data);
  if (message?.['t'] !== 'saved') return undefined;
  const { index, follows, state } = message;
  if (!asked || typeof follows !== 'boolean') return 'wrong';
  if (state === null) return { t: 'saved', index: 0, follows, state };
  if (!isIndex(index, expected) || !isFile(state) || state.size > stateBytesMax) return 'wrong';
  return { t: 'saved', index, follows, state };
}

/** Copies a valid message into a new plain object; undefined if the Worker broke the protocol. */
export function parseWorkerMessage(
  data: unknown,
  expected: ExpectedResults | undefined,
): Exclude<WorkerToFrame, WorkerRequest | PausedMessage | SavedStateMessage> | undefined {
  const message = record(data);
  switch (message?.['t']) {
    case 'ready':
    case 'idle':
    case 'pausable':
    case 'preloaded':
      return { t: message['t'] };
    case 'memory':
      return parseMemoryReport(message);
    case 'rewound':
      return parseRewound(message);
    case 'failed': {
      const error = parseError(message['error'], 0, 1);
      return (
        error && { t: 'failed', error, ...(message['isEngine'] === true && { isEngine: true }) }
      );
    }
    case 'results': {
      const results = expected && parseResults(message['results'], expected);
      const lines = parseLines(message['lines']);
      return results && lines && { t: 'results', results, lines };
    }
    case 'progress': {
      const { index, fraction } = message;
      if (
        !isIndex(index, expected) ||
        typeof fraction !== 'number' ||
        !(fraction >= 0 && fraction <= 1)
      )
        return undefined;
      return { t: 'progress', index, fraction };
    }
    case 'log': {
      const lines = parseLines(message['lines']);
      return lines && { t: 'log', lines };
    }
    case 'probe': {
      const reading = parseProbe(message['reading']);
      return reading && { t: 'probe', reading };
    }
    default:
      return undefined;
  }
}

const parseRewound = ({ isClean }: Record<string, unknown>): RewoundMessage => ({
  t: 'rewound',
  isClean: isClean === true,
});

function parseLines(value: unknown): LogLine[] | undefined {
  if (!Array.isArray(value) || value.length > logLinesMax + 1) return undefined;
  const lines: LogLine[] = [];
  for (let i = 0; i < value.length; i++) {
    const { index, text } = record(value[i]) ?? {};
    if (
      typeof index !== 'number' ||
      !Number.isSafeInteger(index) ||
      index < 0 ||
      typeof text !== 'string'
    )
      return undefined;
    lines.push({ index, text: text.slice(0, logCharsMax) });
  }
  return lines;
}

/** Validates a message from the relay. Undefined if it is malformed. */
export function parseFrameMessage(
  data: unknown,
  expected: ExpectedResults | undefined,
): Exclude<FrameToHost, WorkerRequest | PausedMessage | SavedStateMessage> | undefined {
  const message = record(data);
  if (message?.['t'] === 'up' || message?.['t'] === 'pausable' || message?.['t'] === 'suspended')
    return { t: message['t'] };
  if (message?.['t'] === 'preloaded') return { t: 'preloaded' };
  if (message?.['t'] === 'memory') return parseMemoryReport(message);
  if (message?.['t'] === 'rewound') return parseRewound(message);
  if (message?.['t'] === 'pong') {
    const { n, stalledMs } = message;
    return typeof n === 'number' && typeof stalledMs === 'number' && stalledMs >= 0
      ? { t: 'pong', n, stalledMs }
      : undefined;
  }
  if (message?.['t'] === 'probe') {
    const reading = parseProbe(message['reading']);
    return reading && { t: 'probe', reading };
  }
  const event = message?.['t'] === 'event' ? record(message['event']) : undefined;
  switch (event?.['type']) {
    case 'ready':
    case 'finished':
      return { t: 'event', event: { type: event['type'] } };
    case 'failed': {
      const error = parseError(event['error'], 0, 1);
      return (
        error && {
          t: 'event',
          event: { type: 'failed', error, ...(event['isEngine'] === true && { isEngine: true }) },
        }
      );
    }
    case 'results': {
      const results = expected && parseResults(event['results'], expected);
      const lines = parseLines(message?.['lines']);
      return results && lines && { t: 'event', event: { type: 'results', results }, lines };
    }
    case 'progress':
    case 'log': {
      const parsed = parseWorkerMessage({ ...event, t: event['type'] }, expected);
      if (parsed?.t === 'progress')
        return {
          t: 'event',
          event: { type: 'progress', index: parsed.index, fraction: parsed.fraction },
        };
      if (parsed?.t === 'log') return { t: 'event', event: { type: 'log', lines: parsed.lines } };
      return undefined;
    }
    case 'dead': {
      const { cause, message: reason } = event;
      if ((cause !== 'flood' && cause !== 'garbled') || typeof reason !== 'string')
        return undefined;
      return {
        t: 'event',
        event: {
          type: 'dead',
          cause,
          index: expected?.next ?? null,
          message: reason.slice(0, errorMessageCharsMax),
        },
      };
    }
    default:
      return undefined;
  }
}

/** No real probe takes longer. */
const probeMsMax = 2_000;

function parseProbe(value: unknown): ProbeMeasurement | undefined {
  const reading = record(value);
  if (reading === undefined) return undefined;
  const { ranMs, lostMs, gaps } = reading;
  if (typeof ranMs !== 'number' || !(ranMs >= 0 && ranMs <= probeMsMax)) return undefined;
  if (typeof lostMs !== 'number' || !(lostMs >= 0 && lostMs <= ranMs)) return undefined;
  if (typeof gaps !== 'number' || !Number.isSafeInteger(gaps) || gaps < 0 || gaps > ranMs)
    return undefined;
  return { ranMs, lostMs, gaps };
}

function parseResults(value: unknown, expected: ExpectedResults): SandboxResults | undefined {
  const results = record(value);
  if (results === undefined || results['first'] !== expected.next) return undefined;
  const { bytes, ends, tookMs, errors } = results;
  if (
    !(bytes instanceof Uint8Array) ||
    !(ends instanceof Uint32Array) ||
    !(tookMs instanceof Float32Array) ||
    !Array.isArray(errors)
  )
    return undefined;
  const count = ends.length;
  if (
    count === 0 ||
    count > expected.end - expected.next ||
    tookMs.length !== count ||
    errors.length > count
  )
    return undefined;
  let at = 0;
  for (let i = 0; i < count; i++) {
    const size = ends[i]! - at;
    if (size < 0 || size > expected.resultItemBytesMax || !(tookMs[i]! >= 0 && tookMs[i]! < 1e9))
      return undefined;
    at = ends[i]!;
  }
  if (at !== bytes.length) return undefined;
  const failed: SandboxError[] = [];
  let before = expected.next - 1;
  for (let i = 0; i < errors.length; i++) {
    const error = parseError(errors[i], before + 1, expected.next + count);
    if (error === undefined) return undefined;
    const position = error.index - expected.next;
    if (ends[position]! !== (position === 0 ? 0 : ends[position - 1]!)) return undefined;
    failed.push(error);
    before = error.index;
  }
  const metered = results['metered'] !== undefined && {
    metered: parseMeteredUsage(results['metered']),
  };
  return {
    first: expected.next,
    bytes: owned(bytes),
    ends: owned(ends),
    tookMs: owned(tookMs),
    errors: failed,
    ...metered,
  };
}

function parseError(value: unknown, indexMin: number, indexEnd: number): SandboxError | undefined {
  const error = record(value);
  if (error === undefined) return undefined;
  const { index, name, message, stack, fields } = error;
  if (
    typeof index !== 'number' ||
    !Number.isSafeInteger(index) ||
    index < indexMin ||
    index >= indexEnd
  )
    return undefined;
  if (typeof name !== 'string' || typeof message !== 'string' || typeof stack !== 'string')
    return undefined;
  if (
    fields !== undefined &&
    !(fields instanceof Uint8Array && fields.length <= errorFieldsBytesMax)
  )
    return undefined;
  return {
    index,
    name: name.slice(0, errorNameCharsMax),
    message: message.slice(0, errorMessageCharsMax),
    stack: stack.slice(0, errorStackCharsMax),
    ...(fields !== undefined && { fields: owned(fields) }),
  };
}

/**
 * The array itself if it fills a plain buffer, else a copy: a small view could keep a huge or
 * growing buffer alive.
 */
function owned<T extends Uint8Array | Uint32Array | Float32Array>(array: T): T {
  const { buffer } = array;
  const plain =
    buffer instanceof ArrayBuffer &&
    buffer.byteLength === array.byteLength &&
    (buffer as { resizable?: boolean }).resizable !== true;
  return plain ? array : (array.slice() as T);
}

const isIndex = (
  index: unknown,
  expected: Pick<ExpectedResults, 'end'> | undefined,
): index is number =>
  typeof index === 'number' &&
  Number.isSafeInteger(index) &&
  expected !== undefined &&
  index >= 0 &&
  index < expected.end;

const record = (value: unknown): Record<string, unknown> | undefined =>
  typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : undefined;
