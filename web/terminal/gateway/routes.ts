// Everything that can be asked of a gateway: what answers a request, and what /openapi.json says of it, side by side.
import type { Connection } from '../connection.ts';
import type { About } from './about.ts';
import { appRoutes } from './app-routes.ts';
import type { GatewayCalls, Read } from './in-page.ts';
import { anything, list, object, schemaOf, text, whole, type Schema } from './schemas.ts';
import { wsdl } from './wsdl.ts';

export interface Asked {
  readonly call: Connection<GatewayCalls>['call'];
  readonly about: About;
  /** What the path names. */
  readonly id: string;
  readonly query: Readonly<Record<string, string>>;
  /** Where the page gets what was sent. */
  readonly body: () => string;
  /** The same, where it is a short piece of JSON; undefined where nothing was sent. */
  readonly json: () => Promise<unknown>;
  /** Of what was sent. */
  readonly type: string | undefined;
  /** Of the gateway, with the token. */
  readonly address: string;
  /** Sets a response header to a JSON value. */
  readonly header: (name: string, value: unknown) => void;
  /** Adds the headers that name a job and where its logs are. */
  readonly nameJob: (job: string) => void;
  /** Answers with a text. */
  readonly write: (type: string, text: string, status?: number) => void;
  /** Answers with what the page sends to the address that `ask` gets. */
  readonly pass: (ask: (to: string) => Promise<void>) => Promise<void>;
  /** Answers with a job's results, as they come. */
  readonly stream: (job: string) => Promise<void>;
  /** Answers with lines of JSON, until they are over. */
  readonly lines: (next: () => Promise<Read>) => Promise<void>;
}

export interface Route {
  readonly method: 'get' | 'post';
  /** As OpenAPI writes it. */
  readonly path: string;
  readonly summary: string;
  readonly query?: Readonly<Record<string, Schema>>;
  /** By media type. */
  readonly body?: Readonly<Record<string, Schema>>;
  readonly bodyMayMiss?: true;
  readonly status?: number;
  /** By media type. */
  readonly answers: Readonly<Record<string, Schema>>;
  /** The answer, as a value for JSON; undefined where it is given already. */
  readonly answer: (asked: Asked) => Promise<unknown>;
}

const soapType = 'application/soap+xml';
const json = (schema: Schema) => ({ 'application/json': schema });
const status = json(schemaOf('Status'));

/** The media type of each form. */
export const forms = {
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
      'full: a result a line. json: a value a line, null where the item failed or did not finish. typed: as full, and what JSON has no word for is like {"$date": "2026-05-01T12:00:00.000Z"}. encoded: as typed, always in input order, with Python values left encoded for lull.py. csv: a table, when all is done. stdout: what programs print.',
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
      'completed: as the items finish; use the form full or typed to learn which item each result is of. csv is always in input order.',
  },
};
const results = { 'application/x-ndjson': schemaOf('Result'), 'text/csv': text(), 'application/octet-stream': text() };

const change = (to: 'pause' | 'resume' | 'cancel' | 'close', summary: string): Route => ({
  method: 'post',
  path: `/jobs/{id}/${to}`,
  summary,
  answers: status,
  answer: ({ call, id }) => call('change', id, to),
});

export const routes: readonly Route[] = [
  {
    method: 'get',
    path: '/',
    summary: 'Which network this is, and whose jobs',
    answers: json(schemaOf('Network')),
    answer: async ({ call, about }) => ({ ...(await call('network')), ...about }),
  },
  {
    method: 'post',
    path: '/jobs',
    summary: 'Submits a job; with `form` or `order`, answers with its results as they come',
    query: ofResults,
    body: { 'application/json': schemaOf('Job'), 'multipart/form-data': schemaOf('Form') },
    status: 201,
    answers: { ...status, ...results },
    answer: async ({ call, query, body, header, stream }) => {
      const job = await call('submit', body());
      if (job.notes !== undefined) header('Lull-Notes', job.notes);
      return query['form'] === undefined && query['order'] === undefined ? job : stream(job.id);
    },
  },
  {
    method: 'get',
    path: '/jobs',
    summary: 'All jobs of this identity',
    answers: json(list(schemaOf('Status'))),
    answer: ({ call }) => call('jobs'),
  },
  {
    method: 'get',
    path: '/jobs/{id}',
    summary: 'How a job stands',
    answers: status,
    answer: ({ call, id }) => call('status', id),
  },
  {
    method: 'get',
    path: '/jobs/{id}/results',
    summary: 'Its results, as they come',
    query: ofResults,
    answers: results,
    answer: ({ id, stream }) => stream(id),
  },
  {
    method: 'get',
    path: '/jobs/{id}/logs',
    summary: 'The warnings, standard error and log lines of the finished items',
    answers: { 'application/x-ndjson': object({ index: whole(), logs: list(text()) }, ['index', 'logs']) },
    answer: async ({ call, id, lines }) => {
      const reading = await call('readLogs', id);
      try {
        await lines(() => call('next', reading));
      } finally {
        await call('endReading', reading);
      }
    },
  },
  {
    method: 'get',
    path: '/jobs/{id}/reduced',
    summary: 'What its reduce step makes of all values, when all is done',
    answers: json(anything('Any value.')),
    answer: async ({ call, id }) => JSON.parse(await call('reduced', id)) as unknown,
  },
  {
    method: 'get',
    path: '/jobs/{id}/standing',
    summary: 'Who works on it, and who does not and why',
    answers: json(schemaOf('Standing')),
    answer: ({ call, id }) => call('standing', id),
  },
  {
    method: 'get',
    path: '/jobs/{id}/inputs',
    summary: 'Its items, each a line, written as in the form `typed`',
    query: { form: { enum: ['typed', 'encoded'], default: 'typed', description: 'As for results.' } },
    answers: { 'application/x-ndjson': anything('An item.') },
    answer: ({ call, id, query, lines }) => {
      let from = 0;
      return lines(async () => {
        const read = await call('inputs', id, from, query['form'] === 'encoded');
        from += read.count;
        return read;
      });
    },
  },
  {
    method: 'post',
    path: '/jobs/{id}/inputs',
    summary: 'More input for an open job; answers with the index of the first item',
    body: json(schemaOf('Inputs')),
    answers: json(whole()),
    answer: ({ call, id, body }) => call('append', id, body()),
  },
  change('close', 'The job takes no more input'),
  change('pause', 'Pauses it'),
  change('resume', 'Lets it go on'),
  change('cancel', 'Ends it; its results are deleted'),
  {
    method: 'post',
    path: '/jobs/{id}/retry',
    summary: 'Runs the listed items again, or all that failed',
    body: json(list(whole())),
    bodyMayMiss: true,
    answers: status,
    answer: async ({ call, id, json: given }) => call('retry', id, (await given()) as number[] | undefined),
  },
  {
    method: 'post',
    path: '/jobs/{id}/priority',
    summary: 'Its priority among your own jobs, from -100 to 100',
    body: json(whole()),
    answers: status,
    answer: async ({ call, id, json: given }) => call('prioritise', id, (await given()) as number),
  },
  ...appRoutes,
  {
    method: 'post',
    path: '/objects',
    summary: 'Stores what is sent in the network',
    query: { name: text('For people.') },
    body: { '*/*': { type: 'string', format: 'binary' } },
    status: 201,
    answers: json(schemaOf('ObjectRef')),
    answer: ({ call, query, body, type }) =>
      call('put', body(), { ...(query['name'] !== undefined && { name: query['name'] }), ...(type !== undefined && { type }) }),
  },
  {
    method: 'get',
    path: '/objects/{id}',
    summary: 'Data of the network, by its id',
    answers: { 'application/octet-stream': { type: 'string', format: 'binary' } },
    answer: ({ call, id, pass }) => pass((to) => call('get', id, to)),
  },
  {
    method: 'get',
    path: '/soap',
    summary: 'What a SOAP client must know, as WSDL',
    query: { wsdl: text('Some clients add it.') },
    answers: { 'text/xml': text() },
    answer: async ({ address, write }) => write('text/xml', wsdl(address)),
  },
  {
    method: 'post',
    path: '/soap',
    summary: 'Runs a job for a SOAP 1.2 client',
    body: { [soapType]: text() },
    answers: { [soapType]: text() },
    answer: async ({ call, body, nameJob, write }) => {
      const answer = await call('soap', body());
      if (answer.job !== undefined) nameJob(answer.job);
      write(soapType, answer.text, answer.status);
    },
  },
];
