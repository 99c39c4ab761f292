// JSON Schemas of the gateway's requests and responses, for /openapi.json. Request schemas are
// generated from the tables of web/client/api. Response schemas are checked against the SDK's
// types, so no property can be missing.
import { toJsonSchema } from '@valibot/to-json-schema';
import * as v from 'valibot';
import {
  appSettings,
  hostOptions,
  restartOptions,
  upgradeOptions,
} from '../../client/api/app-spec.ts';
import * as api from '../../client/api/data.ts';
import { jobOptions } from '../../client/api/job-spec.ts';
import { date, type Options } from '../../client/api/option.ts';
import type { AppInfo } from '../../client/api/app-types.ts';
import type {
  MemberStatus,
  ObjectRef,
  Progress,
  Result,
  JobStatus,
  StorageUse,
} from '../../client/api/types.ts';
import { tableOptionsEntries } from '../../data/text/table/options-schema.ts';
import type { JobStatusReport } from '../output/job-status.ts';
import type { networkInfoOf } from './gateway-info.ts';

export interface Schema {
  readonly [keyword: string]: unknown;
}

/** An object with exactly the properties of `T`. */
type PropertiesOf<T> = Readonly<Record<T extends unknown ? keyof T : never, Schema>>;

// JSON omits a description that is undefined.
export const object = (
  properties: Readonly<Record<string, Schema>>,
  required: readonly string[] = Object.keys(properties),
  description?: string,
): Schema => ({ type: 'object', description, properties, required, additionalProperties: false });
const allBut = (properties: object, ...optional: string[]) =>
  Object.keys(properties).filter((name) => !optional.includes(name));
export type SchemaName = keyof typeof schemas;
export const schemaOf = (name: SchemaName): Schema => ({ $ref: `#/components/schemas/${name}` });
export const text = (description?: string): Schema => ({ type: 'string', description });
export const integer = (description?: string): Schema => ({ type: 'integer', description });
export const binary: Schema = { type: 'string', format: 'binary' };
const reference: Schema = { $ref: '#/components/schemas/ObjectRef' };
const time: Schema = { type: 'number', description: 'In ms since 1970.' };
const flag = (description: string): Schema => ({ type: 'boolean', description });
export const list = (items: Schema, description?: string): Schema => ({
  type: 'array',
  items,
  description,
});
const id = (description: string): Schema => ({
  type: 'string',
  pattern: '^[0-9a-f]{64}$',
  description,
});
export const anything = (description: string): Schema => ({ description });

const progress: PropertiesOf<Progress> = {
  items: integer(),
  committed: integer('Items that have a result.'),
  running: integer(),
  failed: integer(),
  withdrawn: integer('Items that the submitter has taken back. Absent if 0.'),
  computedLocally: integer('Items that the submitter has computed, sent or not. Absent if 0.'),
  reused: integer('Results that its script has from earlier runs, besides the items. Absent if 0.'),
  ratePerSecond: { type: 'number' },
  etaSeconds: { type: ['number', 'null'], description: 'null while unknown.' },
};

const status: PropertiesOf<JobStatusReport> = {
  id: id('The job id.'),
  name: text(),
  state: {
    enum: [
      'uploading',
      'queued',
      'running',
      'paused',
      'done',
      'failed',
      'cancelled',
    ] satisfies JobStatusReport['state'][],
  },
  activity: {
    ...object({ kind: text(), cause: text() }, ['kind'], "As the SDK's job.activity."),
    additionalProperties: true,
  },
  reason: text('The activity as a message; may be empty.'),
  open: flag('The job accepts more input.'),
  hasReduce: flag('The job has a reduce step.'),
  createdAt: time,
  expiresAt: time,
  submitter: id("The submitter's identity."),
  closable: flag('Other peers store the job, so it continues without the gateway.'),
  progress: object(progress, allBut(progress, 'withdrawn', 'computedLocally', 'reused')),
  others: integer('Members of the network besides the gateway.'),
  notes: list(
    text(),
    'Warnings: about the input table, or a new job that only the gateway has. Absent if there are none.',
  ),
  noteKinds: list(text(), 'For each of `notes`: `input` or `sole-copy`.'),
  advice: text(
    "Only from GET /jobs/{id}: the job's largest loss of time and its remedy. Absent if there is none.",
  ),
};

const objectRef: PropertiesOf<ObjectRef & { readonly copies: number }> = {
  object: text('The object id.'),
  size: integer('In bytes.'),
  name: text(),
  type: text(),
  copies: integer('How many other peers had a copy when the object was stored.'),
};

const data: Schema = {
  description: 'A string, bytes, a file, or the response of POST /objects.',
  anyOf: [
    text(),
    object({ $bytes: text('base64') }, ['$bytes']),
    object({ $file: text('base64'), name: text(), type: text() }, ['$file', 'name']),
    reference,
  ],
};

const storedFile: PropertiesOf<StorageUse['files'][number]> = {
  ref: reference,
  expiresAt: time,
  bytes: integer('With all copies.'),
};

const storage: PropertiesOf<StorageUse> = {
  bytes: integer('The total, with all copies.'),
  jobs: { type: 'object', additionalProperties: integer(), description: 'Bytes by job id.' },
  files: list(object(storedFile)),
};

/** The JSON representations of types that JSON lacks. */
const jsonRepresentations = new Map<unknown, Schema>([
  [api.dataSchema, data],
  [api.objectRefSchema, reference],
  [date.schema, { type: 'string', format: 'date-time' }],
]);

function converted(schema: v.GenericSchema): Schema {
  const overrideSchema = ({ valibotSchema }: { valibotSchema: unknown }) =>
    jsonRepresentations.get(valibotSchema) as never;
  const { $schema: _, ...plain } = toJsonSchema(schema, {
    target: 'draft-2020-12',
    errorMode: 'ignore',
    overrideSchema,
  });
  return plain;
}

function propertiesOf(options: Options): Record<string, Schema> {
  const entries = Object.entries(options).map(([name, option]): [string, Schema] => {
    const { description } = option;
    if (!('fields' in option)) return [name, { ...converted(option.schema), description }];
    const required = Object.keys(option.fields).filter((field) => option.fields[field]!.required);
    return [name, object(propertiesOf(option.fields), required, description)];
  });
  return Object.fromEntries(entries);
}

const tableOptions = converted(v.object(tableOptionsEntries))['properties'] as Record<
  string,
  Schema
>;

const inputs: Schema = {
  description: 'The items: the code runs once for each.',
  anyOf: [
    list(anything('An item.')),
    object({ items: list(anything('An item.')) }, ['items']),
    object(
      { range: { ...list(integer()), minItems: 2, maxItems: 2 } },
      ['range'],
      'The integers from the first up to, but not including, the second.',
    ),
    object({ lines: reference }, ['lines'], 'One item per line of a text.'),
    object(
      { chunks: reference, bytes: integer() },
      ['chunks', 'bytes'],
      'One item per chunk of `bytes` bytes.',
    ),
    object(
      { table: data, ...tableOptions },
      ['table'],
      'One item per row of a CSV, TSV or .xlsx file, as an object keyed by column.',
    ),
    object({ files: list(data) }, ['files'], 'One item per file.'),
    object(
      { results: text('The id of a job.'), failed: { type: 'string', enum: ['refuse', 'skip'] } },
      ['results'],
      'One item per result of that job. The request waits until it has ended.',
    ),
  ],
};

const error: Schema = {
  ...object({ message: text(), name: text(), stack: text(), input: anything('The item.') }),
  additionalProperties: anything("The thrown error's other fields, such as code and cause."),
};
const result: PropertiesOf<Result> = {
  index: integer("The item's zero-based index."),
  value: anything('The value that the code returned.'),
  error,
  by: list(text(), 'The donors that computed the result.'),
  checked: text('With redundancy: agreed, trusted, intervals, audited, pending or disputed.'),
  tookMs: { type: 'number' },
  logs: list(text(), "The item's log lines."),
};

const form: Schema = {
  type: 'object',
  description:
    'A job as a multipart form, for curl -F. Other fields are those of Job, written as JSON.',
  properties: {
    code: { ...binary, description: 'A file that ends in .py is Python.' },
    table: binary,
    inputs: { ...binary, description: 'Lines of JSON, each an item.' },
    lines: { ...binary, description: 'Each line is an item.' },
    files: { ...list(binary), description: 'Each file is an item.' },
    shared: list(binary),
    packages: list(binary),
    programs: list(binary),
    seed: text('Taken literally, not as JSON.'),
  },
  required: ['code'],
};

const member: PropertiesOf<MemberStatus> = {
  peer: text(),
  identity: text(),
  name: text(),
  self: flag('This member is the gateway itself.'),
  answered: flag('Whether the member responded in time.'),
  allocated: { type: ['boolean', 'null'] },
  claimed: integer(),
  runs: list({ type: 'object' }),
  reason: text('Why the member is not working on the job.'),
  reasonCode: text('The same as a code, such as in-use.'),
};
const groupStatus: PropertiesOf<JobStatus> = {
  members: list(object(member, allBut(member, 'reasonCode'))),
  constraints: list(object({ members: integer(), words: text() }, ['members', 'words'])),
  message: text('What prevents members from working on the job.'),
  waiting: integer(),
  claimed: integer(),
  leasedItems: integer(),
  homeGroup: text('The group that coordinates the job, if it is not this group.'),
  histories: list({ type: 'object' }),
  decisions: list({ type: 'object' }),
  advice: text("The job's largest loss of time, and its remedy."),
};

const network: PropertiesOf<ReturnType<typeof networkInfoOf>> = {
  embedded: flag('No site was named or running, so the gateway computes on this machine alone.'),
  hasStrangers: flag('Anyone may join as a donor, so a job without redundancy is checked.'),
  network: {
    type: ['string', 'null'],
    description:
      'SHA-256 of "gateway " and the key of its private network; null for the public one.',
  },
  attached: flag('The gateway exits with the program that started it.'),
  version: text('The release and protocol of Lull, which the Python client must share.'),
  site: text(),
  identity: id('The identity that submits jobs.'),
  name: text("The identity's two-word name."),
  others: integer('Members of the network besides the gateway.'),
};

const settings = propertiesOf(appSettings) as PropertiesOf<typeof appSettings>;
const appCode = {
  ...converted(api.code.schema),
  description: 'A module that exports onCall; with programs, a command line.',
};
const app: PropertiesOf<AppInfo> = {
  id: id('The app id.'),
  ...settings,
  owner: id("The owner's identity."),
  ended: flag('The owner has ended the app.'),
  asleep: flag('The app is asleep; the next call wakes it.'),
  members: list(text(), "The app's keepers; the first is the primary."),
  runtime: { enum: ['js', 'wasi'] },
  version: integer(),
  history: integer(),
  code: id("The object that holds the app's code."),
  codeHash: text(),
  createdAt: time,
  expiresAt: { ...time, type: ['number', 'null'] },
  callers: list(text(), 'The names of the invited callers.'),
  here: flag('Always false: a gateway is never a keeper.'),
  problem: text('Why the app does not respond; empty if it is healthy.'),
  warning: text('A warning for the owner of an app that still responds; empty if there is none.'),
};

export const schemas = {
  App: object(app, allBut(app, 'args', 'memoryMiB', 'layers')),
  NewApp: object({ code: appCode, ...propertiesOf(hostOptions) }, ['code']),
  AppVersion: object({ code: appCode, ...propertiesOf(upgradeOptions) }, ['code']),
  AppSettings: object(settings, []),
  AppRestart: object(propertiesOf(restartOptions), []),
  Job: object({ ...propertiesOf(jobOptions), inputs }, ['code', 'inputs']),
  Form: form,
  Inputs: inputs,
  Status: object(status, allBut(status, 'notes', 'noteKinds', 'advice')),
  Result: {
    ...object(result, ['index', 'by', 'tookMs']),
    oneOf: [{ required: ['value'] }, { required: ['error'] }],
  },
  ObjectRef: object(objectRef, ['object', 'size', 'name', 'type']),
  Storage: object(storage),
  JobStatus: object(
    groupStatus,
    allBut(groupStatus, 'histories', 'homeGroup', 'decisions', 'advice'),
  ),
  Network: object(network),
  Fault: object({
    code: text('A machine-readable error code.'),
    message: text('A human-readable message.'),
  }),
} satisfies Record<string, Schema>;
