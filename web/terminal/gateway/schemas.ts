// What goes in and out of the gateway, as JSON Schema for /openapi.json. Requests follow from the tables of web/api; for responses, the
// SDK's types say which properties there are, so none can be missing.
import { toJsonSchema } from '@valibot/to-json-schema';
import * as v from 'valibot';
import { appSettings, hostOptions, restartOptions, upgradeOptions } from '../../api/app-spec.ts';
import * as api from '../../api/data.ts';
import { jobOptions } from '../../api/job-spec.ts';
import { date, type Options } from '../../api/option.ts';
import type { AppInfo } from '../../sdk/app-types.ts';
import type { MemberStanding, ObjectRef, Progress, Result, Standing } from '../../sdk/types.ts';
import { tableOptionsEntries } from '../../text/table-options-schema.ts';
import type { Status } from '../status.ts';
import type { About } from './about.ts';

export interface Network extends About {
  readonly site: string;
  readonly identity: string;
  readonly name: string;
  readonly others: number;
  readonly encodedValues: boolean;
  readonly attachedResults: boolean;
  readonly embedded: boolean;
}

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
export type SchemaName = keyof typeof schemas;
export const schemaOf = (name: SchemaName): Schema => ({ $ref: `#/components/schemas/${name}` });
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

/** How JSON writes what it has no type for. */
const inJson = new Map<unknown, Schema>([
  [api.dataSchema, data],
  [api.objectRefSchema, { $ref: '#/components/schemas/ObjectRef' }],
  [date.schema, { type: 'string', format: 'date-time' }],
]);

function converted(schema: v.GenericSchema): Schema {
  const overrideSchema = ({ valibotSchema }: { valibotSchema: unknown }) => inJson.get(valibotSchema) as never;
  const { $schema: _, ...plain } = toJsonSchema(schema, { target: 'draft-2020-12', errorMode: 'ignore', overrideSchema });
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

const tableOptions = converted(v.object(tableOptionsEntries))['properties'] as Record<string, Schema>;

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

const error = object({ message: text(), name: text(), stack: text(), input: anything('The item.') }, ['message', 'name', 'stack', 'input']);
const result: PropertiesOf<Result> = {
  index: whole('Of the item, from 0.'),
  value: anything('What the code returned.'),
  error,
  by: list(text(), 'Who computed it.'),
  checked: text('With redundancy: agreed, trusted, intervals, audited, pending or disputed.'),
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

const network: PropertiesOf<Network> = {
  embedded: { type: 'boolean', description: 'No site was named or running, so the gateway computes on this machine alone.' },
  network: { type: ['string', 'null'], description: 'SHA-256 of "gateway " and the key of its private network; null for the public one.' },
  attached: { type: 'boolean', description: 'It exits with the program that started it.' },
  encodedValues: { type: 'boolean', description: 'The site supports the form `encoded`.' },
  attachedResults: { type: 'boolean', description: 'Results can be read with `attached=on`.' },
  site: text(),
  identity: id('Whose jobs these are.'),
  name: text('Two words for the identity.'),
  others: whole('Members of the network besides the gateway.'),
};

const settings = propertiesOf(appSettings) as PropertiesOf<typeof appSettings>;
const appCode = { ...converted(api.code.schema), description: 'A module that exports onCall; with programs, a command line.' };
const app: PropertiesOf<AppInfo> = {
  id: id('The app.'),
  ...settings,
  owner: id('Who hosts it.'),
  ended: flag('Its owner has ended it.'),
  asleep: flag('The next call wakes it.'),
  members: list(text(), 'The tabs that keep it; the first one answers.'),
  runtime: { enum: ['js', 'wasi'] },
  version: whole(),
  history: whole(),
  code: id('The object with its code.'),
  codeHash: text(),
  createdAt: { type: 'number', description: 'In ms since 1970.' },
  expiresAt: { type: 'number', description: 'In ms since 1970.' },
  callers: list(text(), 'The names of those who are invited.'),
  here: flag('False: a gateway keeps no apps.'),
  problem: text('Why it does not answer; empty if all is well.'),
  warning: text('What its owner should know although it answers; empty if nothing.'),
};

export const schemas = {
  App: object(
    app,
    Object.keys(app).filter((name) => name !== 'args' && name !== 'memoryMiB'),
  ),
  NewApp: object({ code: appCode, ...propertiesOf(hostOptions) }, ['code']),
  AppVersion: object({ code: appCode, ...propertiesOf(upgradeOptions) }, ['code']),
  AppSettings: object(settings, []),
  AppRestart: object(propertiesOf(restartOptions), []),
  Job: object({ ...propertiesOf(jobOptions), inputs }, ['code', 'inputs']),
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
