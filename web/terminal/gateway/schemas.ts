// What goes in and out of the gateway, as JSON Schema for /openapi.json. The types of the SDK say which properties there are, so none can be missing.
import type { AppInfo, AppSettings, UpgradeOptions } from '../../sdk/app-types.ts';
import type { JobSpec, MemberStanding, ObjectRef, Progress, Result, Standing } from '../../sdk/types.ts';
import { separators } from '../../text/separators.ts';
import type { TableOptions } from '../../text/table-options.ts';
import type { Status } from '../page-calls.ts';
import type { About } from './about.ts';
import type { Network } from './in-page.ts';

export interface Schema {
  readonly [keyword: string]: unknown;
}

/** An object with exactly the properties of `T`. */
type PropertiesOf<T> = Readonly<Record<T extends unknown ? keyof T : never, Schema>>;

export const object = (properties: Readonly<Record<string, Schema>>, required: readonly string[], description?: string): Schema => ({
  type: 'object',
  ...(description !== undefined && { description }),
  properties,
  required,
  additionalProperties: false,
});
export const schemaOf = (name: keyof typeof schemas): Schema => ({ $ref: `#/components/schemas/${name}` });
export const text = (description?: string): Schema => ({ type: 'string', ...(description !== undefined && { description }) });
export const whole = (description?: string): Schema => ({ type: 'integer', ...(description !== undefined && { description }) });
const flag = (description: string): Schema => ({ type: 'boolean', description });
export const list = (items: Schema, description?: string): Schema => ({
  type: 'array',
  items,
  ...(description !== undefined && { description }),
});
const id = (description: string): Schema => ({ type: 'string', pattern: '^[0-9a-f]{64}$', description });
export const anything = (description: string): Schema => ({ description });

const progress: PropertiesOf<Progress> = {
  items: whole(),
  committed: whole('Items that have a result.'),
  running: whole(),
  failed: whole(),
  ratePerSecond: { type: 'number' },
  etaSeconds: { type: ['number', 'null'], description: 'null while it is not known.' },
};

const status: PropertiesOf<Status> = {
  id: id('The job.'),
  name: text(),
  state: { enum: ['uploading', 'queued', 'running', 'paused', 'done', 'failed', 'cancelled'] satisfies Status['state'][] },
  reason: text('Why it is in this state, if there is something to say.'),
  closable: flag('Others keep it: it goes on without the gateway.'),
  progress: object(progress, Object.keys(progress)),
  others: whole('Members of the network besides the gateway.'),
  notes: list(text(), 'What was left out of the input table or left as text. Absent if nothing was.'),
};

const objectRef: PropertiesOf<ObjectRef & { readonly copies: number }> = {
  object: text('The id of the data.'),
  size: whole('In bytes.'),
  name: text(),
  type: text(),
  copies: whole('How many others had it when it was stored.'),
};

const data: Schema = {
  description: 'A text, bytes, a file, or what POST /objects answered.',
  anyOf: [
    text(),
    object({ $bytes: text('base64') }, ['$bytes']),
    object({ $file: text('base64'), name: text(), type: text() }, ['$file', 'name']),
    { $ref: '#/components/schemas/ObjectRef' },
  ],
};

const tableOptions: PropertiesOf<TableOptions> = {
  sheet: text('The name of a sheet of an .xlsx workbook.'),
  separator: { enum: separators },
  decimal: { enum: ['.', ','], description: 'The decimal sign.' },
  header: whole('The row with the names of the columns, from 1; 0 where there is none.'),
  skip: { anyOf: [list(whole(), 'Rows below it that are no items.'), { const: 'none', description: 'Keeps even the empty rows.' }] },
  types: { type: 'object', additionalProperties: { enum: ['number', 'text', 'boolean'] }, description: 'Of columns by name.' },
  encoding: text('Such as windows-1252.'),
};

const inputs: Schema = {
  description: 'The items: the code runs once for each.',
  anyOf: [
    list(anything('An item.')),
    object({ items: list(anything('An item.')) }, ['items']),
    object(
      { range: { ...list(whole()), minItems: 2, maxItems: 2 } },
      ['range'],
      'The whole numbers from the first up to, but not including, the second.',
    ),
    object({ lines: { $ref: '#/components/schemas/ObjectRef' } }, ['lines'], 'Each line of a text.'),
    object({ chunks: { $ref: '#/components/schemas/ObjectRef' }, bytes: whole() }, ['chunks', 'bytes'], 'Each piece of so many bytes.'),
    object({ table: data, ...tableOptions }, ['table'], 'Each row of a CSV, TSV or .xlsx, as an object by column.'),
    object({ files: list(data) }, ['files'], 'Each file.'),
  ],
};

const spec: PropertiesOf<Omit<JobSpec, 'signal'>> = {
  name: text('What people see.'),
  code: { anyOf: [text(), { $ref: '#/components/schemas/ObjectRef' }], description: 'A module, or a command line for "wasi".' },
  runtime: { enum: ['js', 'python', 'wasi'], default: 'js' },
  inputs,
  args: anything('task.args for every item.'),
  reduce: text('A module that makes one value of all results.'),
  shared: { type: 'object', additionalProperties: data, description: 'Files that every item may read, by path.' },
  packages: list(data, 'Wheels for Python.'),
  programs: { type: 'object', additionalProperties: data, description: 'The WebAssembly programs that a command line calls, by name.' },
  open: flag('More input comes later.'),
  priority: { type: 'integer', minimum: -100, maximum: 100 },
  purpose: object({ text: text(), link: text() }, ['text'], 'What the job is for. Donors see it.'),
  checkpoints: flag('Whether items save their state.'),
  layers: list(anything('A layer.'), 'What stands between programs and their files: { kind, path }.'),
  seed: {
    anyOf: [{ type: 'integer' }, { type: 'string' }],
    description: 'With the same seed, each item draws the same random numbers in every run.',
  },
  failuresMax: whole('The job fails when more items than this have failed.'),
  limits: object({ itemMs: whole(), totalMs: whole(), memoryMiB: whole() }, []),
  expiresAt: { type: 'string', format: 'date-time', description: 'When the job and its results are deleted.' },
  redundancy: {
    anyOf: [{ type: 'integer', minimum: 1, maximum: 5 }, { const: 'adaptive' }, { const: 'intervals' }],
    description: 'How many different people must agree on each result.',
  },
  compare: object(
    {
      close: { type: 'number', description: 'Numbers that differ by less than this part of their size agree.' },
      module: text('An ES module: export default (a, b) => boolean.'),
      sameEngine: { const: true, description: 'Only browsers whose Math equals that of the gateway compute the job.' },
    },
    [],
  ),
};

const error = object({ message: text(), name: text(), stack: text(), input: anything('The item.') }, ['message', 'name', 'stack', 'input']);
const result: PropertiesOf<Result> = {
  index: whole('Of the item, from 0.'),
  value: anything('What the code returned.'),
  error,
  by: list(text(), 'Who computed it.'),
  checked: text('With redundancy: agreed, trusted, intervals, pending or disputed.'),
  tookMs: { type: 'number' },
  logs: list(text(), 'What the item wrote.'),
};

const file: Schema = { type: 'string', format: 'binary' };
const form: Schema = {
  type: 'object',
  description: 'The same as a form, for curl -F. Fields that are not here are those of Job in JSON.',
  properties: {
    code: { ...file, description: 'A file that ends in .py is Python.' },
    table: file,
    inputs: { ...file, description: 'Lines of JSON, each an item.' },
    lines: { ...file, description: 'Each line is an item.' },
    files: { ...list(file), description: 'Each file is an item.' },
    shared: list(file),
    packages: list(file),
    programs: list(file),
    seed: text('Taken as written.'),
  },
  required: ['code'],
};

const member: PropertiesOf<MemberStanding> = {
  peer: text(),
  identity: text(),
  name: text(),
  self: flag('The gateway itself.'),
  answered: flag('Whether it answered in time.'),
  allocated: { type: ['boolean', 'null'] },
  claimed: whole(),
  runs: list({ type: 'object' }),
  why: text('Why it does nothing for the job.'),
};
const standing: PropertiesOf<Standing> = {
  members: list(object(member, Object.keys(member))),
  constraints: list(object({ members: whole(), words: text() }, ['members', 'words'])),
  sentence: text('What keeps members from working on it.'),
  waiting: whole(),
  claimed: whole(),
  lentItems: whole(),
  homeGroup: text('The group that coordinates the job, if it is another.'),
  journeys: list({ type: 'object' }),
};

const network: PropertiesOf<Network & About> = {
  network: { type: ['string', 'null'], description: 'SHA-256 of "gateway " and the key of its private network; null for the public one.' },
  attached: { type: 'boolean', description: 'It exits with the program that started it.' },
  encodedValues: { type: 'boolean', description: 'The site supports the form `encoded`.' },
  site: text(),
  identity: id('Whose jobs these are.'),
  name: text('Two words for the identity.'),
  others: whole('Members of the network besides the gateway.'),
};

const appSettings: PropertiesOf<AppSettings> = {
  name: spec.name,
  replicas: whole('How many people are to keep it.'),
  callMs: whole('How long one call may take.'),
  memoryMiB: whole(),
  args: anything('task.args for every call.'),
  access: { enum: ['anybody', 'invited'], description: 'Who may call it.' },
};
const appVersion: PropertiesOf<Omit<UpgradeOptions, 'onStatus'> & { code: string }> = {
  code: { ...spec.code, description: 'A module that exports onCall; with programs, a command line.' },
  args: appSettings.args,
  programs: spec.programs,
  shared: { ...spec.shared, description: 'Files that it may read, by path.' },
};
const app: PropertiesOf<AppInfo> = {
  id: id('The app.'),
  ...appSettings,
  owner: id('Who hosts it.'),
  ended: flag('Its owner has ended it.'),
  asleep: flag('The next call wakes it.'),
  members: list(text(), 'The tabs that keep it; the first one answers.'),
  runtime: { enum: ['js', 'wasi'] },
  version: whole(),
  code: id('The object with its code.'),
  codeHash: text(),
  createdAt: { type: 'number', description: 'In ms since 1970.' },
  expiresAt: { type: 'number', description: 'In ms since 1970.' },
  callers: list(text(), 'The names of those who are invited.'),
  here: flag('False: a gateway keeps no apps.'),
  problem: text('Why it does not answer; empty if all is well.'),
};

export const schemas = {
  App: object(
    app,
    Object.keys(app).filter((name) => name !== 'args' && name !== 'memoryMiB'),
  ),
  NewApp: object({ ...appVersion, ...appSettings, expiresAt: { type: 'string', format: 'date-time' } }, ['code']),
  AppVersion: object(appVersion, ['code']),
  AppSettings: object(appSettings, []),
  Job: object(spec, ['code', 'inputs']),
  Form: form,
  Inputs: inputs,
  Status: object(
    status,
    Object.keys(status).filter((name) => name !== 'notes'),
  ),
  Result: {
    ...object(result, ['index', 'by', 'tookMs']),
    oneOf: [{ required: ['value'] }, { required: ['error'] }],
  },
  ObjectRef: object(objectRef, ['object', 'size', 'name', 'type']),
  Standing: object(
    standing,
    Object.keys(standing).filter((name) => name !== 'journeys' && name !== 'homeGroup'),
  ),
  Network: object(network, Object.keys(network)),
  Fault: object({ code: text('For programs.'), message: text('One sentence for people.') }, ['code', 'message']),
} satisfies Record<string, Schema>;
