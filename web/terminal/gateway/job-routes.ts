// The gateway's routes for jobs.
import { workbookType } from '../../data/text/table/workbook-type.ts';
import { jobMethods } from '../../client/api/job-methods.ts';
import { pageItemsMax } from '../../client/api/method.ts';
import { descriptorOf, type Runtime } from '../../client/api/runtimes.ts';
import type { RangeSet } from '../../lib/collections/range-map.ts';
import { hasEnded } from '../../protocol/jobs/terminal-states.ts';
import { shortfallError, throwIfStopped } from '../../client/sdk/results/collect.ts';
import type { Job, JobSpec } from '../../client/api/types.ts';
import { toTypedJson } from '../../data/text/json/typed-json.ts';
import { attachmentsType } from '../output/attachments.ts';
import {
  toJsonLine,
  FormattedResultStream,
  type FailedItem,
  type ResultBatch,
  type ResultChunk,
} from '../output/formatted-result-stream.ts';
import { adviceFor, jobStatusReportOf } from '../output/job-status.ts';
import { firstGracePeriodMs, gracePeriodMs } from './attached-jobs.ts';
import { soleCopyNote } from './gateway-info.ts';
import { inputsOf, parseJobRequest, parseBody, parsePythonItems } from './parse-job-request.ts';
import { jobWithFilesType, parseJobWithFiles, splitBody } from './parse-job-with-files.ts';
import { json, methodRoutes, type RequestContext, type GatewayRoute } from './route.ts';
import { anything, list, object, schemaOf, text, integer } from './schemas.ts';

/** The media type of each form. */
const forms = {
  full: 'application/x-ndjson',
  json: 'application/x-ndjson',
  typed: 'application/x-ndjson',
  encoded: 'application/x-ndjson',
  csv: 'text/csv',
  xlsx: workbookType,
  stdout: 'application/octet-stream',
} as const;

const runtimes = new WeakMap<Job, Runtime>();

/** `source` reads all of the job's code, which is too slow to repeat for each append. */
async function runtimeOf(job: Job): Promise<Runtime> {
  const runtime = runtimes.get(job) ?? (await job.source()).runtime;
  runtimes.set(job, runtime);
  return runtime;
}

const resultsQuery = {
  form: {
    enum: Object.keys(forms),
    default: 'full',
    description:
      'full: one result per line. json: one value per line. typed: as full, with tags for types that JSON lacks, such as {"$date": "2026-05-01T12:00:00.000Z"}. encoded: as typed, with Python values left encoded for lull.py. csv: a table, once the job has ended. xlsx: that table as a workbook. stdout: the raw output of compiled programs.',
  },
  partial: {
    enum: ['on', 'off'],
    default: 'off',
    description:
      'on: the response ends normally even if results are missing, or if an item has failed in the form json or stdout.',
  },
  formulaGuard: {
    enum: ['on', 'off'],
    default: 'on',
    description: 'For csv. off: no apostrophe before text that a spreadsheet would evaluate.',
  },
  acknowledge: {
    enum: ['on', 'off'],
    description:
      'For the submitter. on: once all results are sent, the job may make room. off: only after POST /jobs/{id}/acknowledge. Default: on if the request submits the job or is attached.',
  },
  order: {
    enum: ['input', 'completed'],
    default: 'input',
    description:
      'completed: as the items finish; use the form full, typed or encoded to get the index of each item. Tables are always in input order.',
  },
  attached: {
    enum: ['on', 'off'],
    default: 'off',
    description: `on: if this client disconnects and does not attach again within ${gracePeriodMs / 1_000} s, the job is cancelled, or closed if it is open and all results were sent. After a submission that streams no results, it has ${firstGracePeriodMs / 1_000} s.`,
  },
};
const results = {
  'application/x-ndjson': schemaOf('Result'),
  [attachmentsType]: text(
    'For typed and encoded, if Accept prefers it. A line "#<length>" and that many bytes are an attachment of the next result, in which a number in "$bytes" or "$file" refers to it, counted from 0.',
  ),
  'text/csv': text(),
  [workbookType]: text(),
  'application/octet-stream': text(),
};

/** Adds the headers that name a job and where its logs are. */
export function setJobHeaders({ header }: RequestContext, job: string): void {
  header('Lull-Job', job);
  header('Lull-Logs', `/jobs/${job}/logs`);
}

/** Header values must be ASCII. */
const asciiJson = (value: unknown) =>
  JSON.stringify(value).replaceAll(
    /[^ -~]/g,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );

async function* chunksOf(
  resultStream: FormattedResultStream,
  signal: AbortSignal,
  onBatch?: (batch: ResultBatch) => void,
): AsyncGenerator<ResultChunk> {
  signal.addEventListener('abort', () => resultStream.stop(), { once: true });
  for await (const batch of resultStream) {
    onBatch?.(batch);
    yield* batch.chunks;
  }
}

/** A gateway serves many programs, and a request for an existing job may come from any of them. */
function acknowledges({ query, id, about }: RequestContext): boolean {
  const isSubmitter = id === '' || query['attached'] === 'on' || about.attached;
  return 'acknowledge' in query ? query['acknowledge'] === 'on' : isSubmitter;
}

function streamResults(job: Job, exchange: RequestContext): Promise<void> {
  const { query, attachedJobs, signal, delayExit } = exchange;
  if (query['attached'] !== 'on') return sendResults(job, exchange);
  const streaming = attachedJobs.attach(job, signal, (sent) => sendResults(job, exchange, sent));
  delayExit(streaming);
  return streaming;
}

function sendResults(job: Job, exchange: RequestContext, sent?: RangeSet): Promise<void> {
  const { query, signal } = exchange;
  const form = (query['form'] ?? 'full') as keyof typeof forms;
  const withAttachments =
    (form === 'typed' || form === 'encoded') &&
    exchange.accepts(forms[form], attachmentsType) === attachmentsType;
  const asCompleted = query['order'] === 'completed';
  const isPartial = query['partial'] === 'on';
  // Such a client, as a pool is, withdraws and releases items, and keeps count of the rest itself.
  const skipsItems = asCompleted && query['attached'] === 'on';
  function checkCount(received: number): void {
    throwIfStopped(job);
    if (received < job.progress.items && !skipsItems) throw shortfallError(job, received);
  }
  async function* chunks(): AsyncGenerator<ResultChunk> {
    const formatted = new FormattedResultStream(job, form, {
      withAttachments,
      asCompleted,
      formulaGuard: query['formulaGuard'] !== 'off',
      checkCount: isPartial ? undefined : checkCount,
    });
    let firstFailure: FailedItem | undefined;
    yield* chunksOf(formatted, signal, ({ ranges, failures }) => {
      for (const range of ranges) sent?.add(...range);
      firstFailure ??= failures[0];
    });
    // The other forms have a field for an item's error, which their readers expect.
    if (firstFailure && !isPartial && (form === 'json' || form === 'stdout'))
      throw new AggregateError(
        [firstFailure],
        `Item ${firstFailure.index}: ${firstFailure.message}`,
      );
    if (acknowledges(exchange) && !formatted.hasOmissions) exchange.acknowledgeWhenSent(job);
  }
  setJobHeaders(exchange, job.id);
  return exchange.stream(withAttachments ? attachmentsType : forms[form], chunks());
}

/** A job runs during its upload, and a script that is interrupted then has no id to cancel it by. */
async function submit(
  { net, about, signal, delayExit }: RequestContext,
  spec: JobSpec,
): Promise<Job> {
  if (!about.attached && spec.transient !== true) return net.submit(spec);
  const abandoned = new AbortController();
  const abandon = () => abandoned.abort();
  signal.throwIfAborted();
  signal.addEventListener('abort', abandon);
  const submitting = net.submit({ ...spec, signal: abandoned.signal });
  delayExit(submitting);
  return submitting.finally(() => signal.removeEventListener('abort', abandon));
}

async function* inputLines(job: Job, isEncoded: boolean): AsyncGenerator<ResultChunk> {
  for (let from = 0; from < job.progress.items; from += pageItemsMax) {
    const items = await job[isEncoded ? 'encodedInputs' : 'inputs'](from, pageItemsMax);
    yield (await Promise.all(items.map((item) => toJsonLine(item, toTypedJson)))).join('');
  }
}

export const jobRoutes: readonly GatewayRoute[] = [
  {
    method: 'post',
    path: '/jobs',
    summary: 'Submits a job; with `form` or `order`, streams its results',
    query: resultsQuery,
    body: { ...json('Job'), 'multipart/form-data': schemaOf('Form') },
    status: 201,
    responses: { ...json('Status'), ...results },
    async handle(exchange) {
      const { net, query } = exchange;
      const spec =
        exchange.type === jobWithFilesType
          ? await parseJobWithFiles(await exchange.upload())
          : await parseJobRequest(exchange.body());
      const job = await submit(exchange, spec);
      if (job.notes.length > 0) exchange.header('Lull-Notes', asciiJson(job.notes));
      if ('form' in query || 'order' in query) return streamResults(job, exchange);
      if (query['attached'] === 'on')
        exchange.delayExit(exchange.attachedJobs.expectStream(job, spec.transient === true));
      const status = jobStatusReportOf(job, net);
      if (job.closable || hasEnded(job) || spec.transient || net.embedded) return status;
      return {
        ...status,
        notes: [...job.notes, soleCopyNote('job', exchange.about)],
        noteKinds: [...job.noteKinds, 'sole-copy'],
      };
    },
  },
  {
    method: 'get',
    path: '/jobs',
    summary: 'Lists the jobs of this identity',
    responses: json(list(schemaOf('Status'))),
    handle: async ({ net }) => (await net.findJobs()).map((job) => jobStatusReportOf(job, net)),
  },
  {
    method: 'get',
    path: '/jobs/{id}',
    summary: "Returns a job's status",
    responses: json('Status'),
    async handle(exchange) {
      const job = await exchange.job();
      const advice = await adviceFor(job);
      return { ...jobStatusReportOf(job, exchange.net), ...(advice !== '' && { advice }) };
    },
  },
  {
    method: 'delete',
    path: '/jobs/{id}',
    summary: 'Deletes a job with its input and results',
    responses: json(object({})),
    async handle({ job }) {
      await (await job()).delete();
      return {};
    },
  },
  {
    method: 'get',
    path: '/jobs/{id}/results',
    summary: "Streams a job's results as they arrive",
    query: resultsQuery,
    responses: results,
    handle: async (exchange) => streamResults(await exchange.job(), exchange),
  },
  {
    method: 'get',
    path: '/jobs/{id}/logs',
    summary: 'Returns the warnings, standard error and log lines of the finished items',
    responses: {
      [forms.full]: object({ index: integer(), logs: list(text()) }),
    },
    handle: async ({ job, stream, signal }) =>
      stream(
        forms.full,
        chunksOf(
          new FormattedResultStream(await job(), 'logs', { stopWaiting: AbortSignal.abort() }),
          signal,
        ),
      ),
  },
  {
    method: 'get',
    path: '/jobs/{id}/reduced',
    summary: "Returns the result of a job's reduce step, once the job is done",
    responses: json(anything('Any value.')),
    async handle(exchange) {
      const job = await exchange.job();
      const line = await toJsonLine(await job.reduced({ acknowledge: false }));
      if (acknowledges(exchange)) exchange.acknowledgeWhenSent(job);
      exchange.write('application/json', line.trimEnd());
    },
  },
  {
    method: 'get',
    path: '/jobs/{id}/inputs',
    summary: "Returns a job's items, one per line, in the form `typed`",
    query: {
      form: {
        enum: ['typed', 'encoded'],
        default: 'typed',
        description: 'See GET /jobs/{id}/results.',
      },
    },
    responses: { [forms.typed]: anything('An item.') },
    handle: async ({ job, query, stream }) =>
      stream(forms.typed, inputLines(await job(), query['form'] === 'encoded')),
  },
  {
    method: 'post',
    path: '/jobs/{id}/inputs',
    summary: 'Appends items to an open job; returns the index of the first new item',
    body: json('Inputs'),
    responses: json(integer()),
    async handle(exchange) {
      const { json: body, attachments } =
        exchange.type === jobWithFilesType
          ? await splitBody(await exchange.upload())
          : { json: await exchange.body().text(), attachments: undefined };
      const inputs = inputsOf(parseBody(body, attachments));
      const job = await exchange.job();
      const isPython = descriptorOf(await runtimeOf(job)).values === 'python';
      return job.append((isPython ? parsePythonItems(body, attachments) : undefined) ?? inputs);
    },
  },
  {
    method: 'post',
    path: '/jobs/{id}/acknowledge',
    summary: 'Confirms that the submitter has all results, so that the job may make room',
    status: 202,
    responses: json(object({})),
    async handle({ job }) {
      // A loop of small jobs need not wait for the stores.
      (await job()).acknowledge().catch(() => undefined);
      return {};
    },
  },
  ...methodRoutes<Job>(jobMethods, {
    path: '/jobs/{id}',
    find: ({ job }) => job(),
    statusSchema: 'Status',
    statusOf: (job, { net }) => jobStatusReportOf(job, net),
  }),
];
