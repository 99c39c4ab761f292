// The gateway's routes for jobs.
import { jobMethods } from '../../api/job-methods.ts';
import { pageItemsMax } from '../../api/method.ts';
import { descriptorOf } from '../../api/runtimes.ts';
import { hasEnded, wasStopped } from '../../kernel/lib/job-ends.ts';
import { LullError } from '../../sdk/errors.ts';
import type { Job } from '../../sdk/types.ts';
import { typed } from '../../text/typed-json.ts';
import { lineOf, Reading, type Piece } from '../reading.ts';
import { statusOf } from '../status.ts';
import { inputsOf, jobIn, parseBody, pythonItemsIn } from './job-in-body.ts';
import { json, methodRoutes, type Exchange, type Route } from './route.ts';
import { anything, list, object, schemaOf, text, whole } from './schemas.ts';

/** The media type of each form. */
const forms = {
  full: 'application/x-ndjson',
  json: 'application/x-ndjson',
  typed: 'application/x-ndjson',
  encoded: 'application/x-ndjson',
  csv: 'text/csv',
  stdout: 'application/octet-stream',
} as const;

const ofResults = {
  form: {
    enum: Object.keys(forms),
    default: 'full',
    description:
      'full: a result a line. json: a value a line, null where the item failed or did not finish. typed: as full, and what JSON has no word for is like {"$date": "2026-05-01T12:00:00.000Z"}. encoded: as typed, with Python values left encoded for lull.py. csv: a table, when all is done. stdout: what programs print.',
  },
  formulaGuard: {
    enum: ['on', 'off'],
    default: 'on',
    description: 'For csv. off: no apostrophe before text that a spreadsheet would evaluate.',
  },
  order: {
    enum: ['input', 'completed'],
    default: 'input',
    description:
      'completed: as the items finish; use the form full, typed or encoded to learn which item each result is of. csv is always in input order.',
  },
};
const results = { 'application/x-ndjson': schemaOf('Result'), 'text/csv': text(), 'application/octet-stream': text() };

/** Adds the headers that name a job and where its logs are. */
export function nameJob({ header }: Exchange, job: string): void {
  header('Lull-Job', job);
  header('Lull-Logs', `/jobs/${job}/logs`);
}

/** Header values must be ASCII. */
const asciiJson = (value: unknown) =>
  JSON.stringify(value).replaceAll(/[^ -~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);

async function* piecesOf(reading: Reading, signal: AbortSignal, onRead?: (items: number) => void): AsyncGenerator<Piece> {
  signal.addEventListener('abort', () => reading.stop(), { once: true });
  for await (const { pieces, ranges } of reading) {
    for (const [first, end] of ranges) onRead?.(end - first);
    yield* pieces;
  }
}

function streamResults(job: Job, exchange: Exchange, onRead?: (items: number) => void): Promise<void> {
  const { query, signal } = exchange;
  const form = (query['form'] ?? 'full') as keyof typeof forms;
  const options = { asCompleted: query['order'] === 'completed', formulaGuard: query['formulaGuard'] !== 'off' };
  async function* pieces(): AsyncGenerator<Piece> {
    yield* piecesOf(new Reading(job, form, options), signal, onRead);
    if (wasStopped(job)) throw new LullError('job-ended', job.reason || `The job is ${job.state}.`);
  }
  nameJob(exchange, job.id);
  return exchange.stream(forms[form], pieces());
}

/** Donors must not go on computing for a client that was killed. */
async function streamAttached(job: Job, exchange: Exchange): Promise<void> {
  // Not `progress.committed`, which may lag behind the results.
  let delivered = 0;
  try {
    await streamResults(job, exchange, (count) => (delivered += count));
  } finally {
    if (exchange.signal.aborted && !hasEnded(job)) {
      if (delivered < job.progress.items) await job.cancel();
      else if (job.open) await job.close();
    }
  }
}

async function* inputLines(job: Job, isEncoded: boolean): AsyncGenerator<Piece> {
  for (let from = 0; from < job.progress.items; from += pageItemsMax) {
    const items = await job[isEncoded ? 'encodedInputs' : 'inputs'](from, pageItemsMax);
    yield (await Promise.all(items.map((item) => lineOf(item, typed)))).join('');
  }
}

export const jobRoutes: readonly Route[] = [
  {
    method: 'post',
    path: '/jobs',
    summary: 'Submits a job; with `form` or `order`, answers with its results as they come',
    query: ofResults,
    body: { ...json('Job'), 'multipart/form-data': schemaOf('Form') },
    status: 201,
    answers: { ...json('Status'), ...results },
    async answer(exchange) {
      const { net, query } = exchange;
      const job = await net.submit(await jobIn(exchange.body(), net.encodedValues === true));
      if (job.notes.length > 0) exchange.header('Lull-Notes', asciiJson(job.notes));
      return query['form'] === undefined && query['order'] === undefined ? statusOf(job, net) : streamResults(job, exchange);
    },
  },
  {
    method: 'get',
    path: '/jobs',
    summary: 'All jobs of this identity',
    answers: json(list(schemaOf('Status'))),
    answer: async ({ net }) => (await net.findJobs()).map((job) => statusOf(job, net)),
  },
  {
    method: 'get',
    path: '/jobs/{id}',
    summary: "A job's status",
    answers: json('Status'),
    answer: async ({ net, job }) => statusOf(await job(), net),
  },
  {
    method: 'get',
    path: '/jobs/{id}/results',
    summary: 'Its results, as they come',
    query: {
      ...ofResults,
      attached: {
        enum: ['on', 'off'],
        default: 'off',
        description: 'on: if this client disconnects, the job is cancelled, or closed if it is open and all results were sent.',
      },
    },
    answers: results,
    async answer(exchange) {
      const job = await exchange.job();
      if (exchange.query['attached'] !== 'on') return streamResults(job, exchange);
      const streaming = streamAttached(job, exchange);
      exchange.delayExit(streaming);
      return streaming;
    },
  },
  {
    method: 'get',
    path: '/jobs/{id}/logs',
    summary: 'The warnings, standard error and log lines of the finished items',
    answers: { [forms.full]: object({ index: whole(), logs: list(text()) }, ['index', 'logs']) },
    answer: async ({ job, stream, signal }) =>
      stream(forms.full, piecesOf(new Reading(await job(), 'logs', { stopWaiting: AbortSignal.abort() }), signal)),
  },
  {
    method: 'get',
    path: '/jobs/{id}/reduced',
    summary: 'What its reduce step makes of all values, when all is done',
    answers: json(anything('Any value.')),
    answer: async ({ job, write }) => write('application/json', (await lineOf(await (await job()).reduced())).trimEnd()),
  },
  {
    method: 'get',
    path: '/jobs/{id}/inputs',
    summary: 'Its items, each a line, written as in the form `typed`',
    query: { form: { enum: ['typed', 'encoded'], default: 'typed', description: 'As for results.' } },
    answers: { [forms.typed]: anything('An item.') },
    answer: async ({ job, query, stream }) => stream(forms.typed, inputLines(await job(), query['form'] === 'encoded')),
  },
  {
    method: 'post',
    path: '/jobs/{id}/inputs',
    summary: 'More input for an open job; answers with the index of the first item',
    body: json('Inputs'),
    answers: json(whole()),
    async answer(exchange) {
      const body = await exchange.body().text();
      const inputs = inputsOf(parseBody(body));
      const job = await exchange.job();
      const isPython = exchange.net.encodedValues === true && descriptorOf((await job.source()).runtime).values === 'python';
      return job.append((isPython ? pythonItemsIn(body) : undefined) ?? inputs);
    },
  },
  ...methodRoutes<Job>(jobMethods, {
    path: '/jobs/{id}',
    find: ({ job }) => job(),
    statusSchema: 'Status',
    statusOf: (job, { net }) => statusOf(job, net),
  }),
];
