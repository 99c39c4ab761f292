// Schemas for the requests of an embedding page. The page is untrusted, and invalid requests never
// reach the public API.
import * as v from 'valibot';
import { appMethods, type AppMethod } from '../api/app-methods.ts';
import { appSettings, hostOptions } from '../api/app-spec.ts';
import { invalidInputsMessage } from '../api/data.ts';
import { jobMethods, type JobMethod } from '../api/job-methods.ts';
import { pageItemsMax } from '../api/method.ts';
import { isObject, strictOptions, type Options } from '../api/option.ts';
import {
  bytes,
  listOf,
  natural,
  objectIdSchema,
  peerIdSchema,
  positive,
  text,
} from '../../kernel/protocol/schemas.ts';
import { netMethods, resultsPerPullMax, valuesPerMessageMax } from '../sdk/remote/port-protocol.ts';
import { tableOptionsEntries } from '../sdk/inputs/table-input.ts';
import { callTimeoutMsMax, codeBytesMax, userValueBytesMax } from '../../kernel/limits.ts';
import { badInput } from '../sdk/errors.ts';
import { publicResourcesSchema } from '../../kernel/protocol/contracts/kernel.ts';
import { requestVerbs } from '../../kernel/protocol/transport/request-verbs.ts';
import { uriCharsMax } from '../../kernel/protocol/transport/uri.ts';
import { handlerCodes, handlerMessageCharsMax } from '../sdk/services/service-backend.ts';

const id = positive;
const userValue = bytes(userValueBytesMax);
const jobKey = v.union([positive, v.pipe(v.string(), v.regex(/^[0-9a-f]{64}$/))]);

const frameSchema = v.variant('t', [
  v.strictObject({
    t: v.literal('call'),
    id,
    method: v.picklist([...(Object.keys(jobMethods) as JobMethod[]), ...netMethods]),
    job: v.nullable(jobKey),
    args: listOf(v.unknown(), 3),
  }),
  v.strictObject({ t: v.literal('abort'), id }),
  v.strictObject({
    t: v.literal('open'),
    id,
    job: jobKey,
    order: v.picklist(['input', 'completed']),
    encoded: v.boolean(),
    partial: v.boolean(),
  }),
  v.strictObject({
    t: v.literal('pull'),
    id,
    max: v.pipe(positive, v.maxValue(resultsPerPullMax)),
  }),
  v.strictObject({ t: v.literal('shut'), id }),
  v.strictObject({ t: v.literal('watch'), job: jobKey, on: v.boolean() }),
  v.strictObject({
    t: v.literal('reply'),
    id,
    reply: v.union([
      v.strictObject({ value: userValue }),
      v.strictObject({
        code: v.picklist([...handlerCodes, 'unreachable']),
        message: text(handlerMessageCharsMax),
      }),
    ]),
  }),
  v.strictObject({ t: v.literal('ping'), n: natural }),
]);
export type EmbedFrame = v.InferOutput<typeof frameSchema>;

/** Undefined if the frame is invalid. */
export function parseFrame(data: unknown): EmbedFrame | undefined {
  const parsed = v.safeParse(frameSchema, data);
  return parsed.success ? parsed.output : undefined;
}

const objectRefSchema = v.strictObject({
  object: objectIdSchema,
  size: natural,
  name: text(200),
  type: text(100),
  /** Returned by `put`; accepted and ignored here. */
  copies: v.optional(natural),
});

const fileSchema = v.union([v.instance(Blob), objectRefSchema]);

/**
 * As in the public API, except that a list is sent beforehand in chunks and referenced by its
 * number.
 */
const plainInputsSchema = v.union(
  [
    v.strictObject({ list: positive }),
    v.strictObject({ range: v.strictTuple([v.number(), v.number()]) }),
    v.strictObject({ lines: fileSchema }),
    v.strictObject({ job: v.string(), failed: v.exactOptional(v.boolean()) }),
    v.strictObject({ results: v.string(), failed: v.optional(v.picklist(['refuse', 'skip'])) }),
    v.strictObject({ chunks: fileSchema, bytes: v.number() }),
  ],
  invalidInputsMessage,
);
const tableSchema = strictOptions({
  table: v.union([v.instance(Blob), v.string(), objectRefSchema], invalidInputsMessage),
  ...tableOptionsEntries,
});
/** A union would not say which of a table's options is wrong. */
const inputsSchema = v.lazy((raw) =>
  isObject(raw) && 'table' in raw ? tableSchema : plainInputsSchema,
);
export type WireInputs = v.InferOutput<typeof inputsSchema>;

const codeSchema = v.union(
  [text(codeBytesMax), objectRefSchema],
  'The code must be the source of an ES module, or a stored object that contains one.',
);

const nothing = v.strictTuple([]);
const oneObject = v.strictTuple([
  v.union(
    [text(100), objectRefSchema],
    'Expected an object id, or the reference that put() returned.',
  ),
]);
const putOptions = strictOptions({
  name: v.optional(text(200)),
  type: v.optional(text(100)),
  expiresAt: v.optional(v.date()),
});

/** Refuses unknown names. The public API checks the values. */
const namesOf = (options: Options) =>
  strictOptions(
    Object.fromEntries(Object.keys(options).map((name) => [name, v.optional(v.any())])),
  );
const appImage = v.strictTuple([codeSchema, namesOf(hostOptions)]);

/**
 * The arguments that the public API does not check itself. Donation, limits and the user's settings
 * cannot be called at all.
 */
const argsSchemas = {
  append: v.strictTuple([inputsSchema]),
  page: v.strictTuple([
    natural,
    v.pipe(
      natural,
      v.maxValue(pageItemsMax, `At most ${pageItemsMax} items can be read per call.`),
    ),
  ]),
  start: v.strictTuple([positive, v.looseObject({ inputs: inputsSchema })]),
  /** A list's number, its next values, and whether they are the last. */
  values: v.strictTuple([positive, listOf(v.any(), valuesPerMessageMax), v.boolean()]),
  find: v.strictTuple([v.string()]),
  put: v.strictTuple([
    v.union(
      [v.instance(Blob), v.instance(Uint8Array), v.string()],
      'The data must be bytes, a Blob or a string.',
    ),
    putOptions,
  ]),
  get: oneObject,
  deleteFile: oneObject,
  isSoleCopy: v.strictTuple([objectIdSchema]),
  /** The options are checked where they are used. */
  usage: v.strictTuple([v.record(v.string(), v.unknown())]),
  analyze: v.strictTuple([
    v.strictObject({
      code: text(codeBytesMax),
      role: v.picklist(['item', 'call', 'reduce', 'compare', 'app']),
      outerNames: v.array(v.string()),
      isWholeModule: v.optional(v.boolean()),
    }),
  ]),
  host: appImage,
  findApps: nothing,
  app: v.strictTuple([
    v.strictObject({ id: text(64), credential: v.optional(text(200)) }),
    v.picklist(Object.keys(appMethods) as AppMethod[]),
    listOf(v.unknown(), 2),
  ]),
  'app.upgrade': appImage,
  'app.configure': v.strictTuple([namesOf(appSettings)]),
  exportIdentity: nothing,
  roster: v.strictTuple([v.optional(text(64))]),
  services: v.strictTuple([v.union([v.literal('self'), peerIdSchema])]),
  request: v.strictTuple([
    v.strictObject({
      uri: text(uriCharsMax),
      verb: v.picklist(requestVerbs),
      timeoutMs: v.pipe(v.number(), v.minValue(1), v.maxValue(callTimeoutMsMax)),
    }),
    v.optional(userValue),
  ]),
  serve: v.strictTuple([
    id,
    v.strictObject({ name: v.optional(text(64)), resources: publicResourcesSchema }),
  ]),
  removeService: v.strictTuple([id]),
} as const;
export type ArgsOf<Method extends keyof typeof argsSchemas> = v.InferOutput<
  (typeof argsSchemas)[Method]
>;

/** @throws LullError 'bad-input' */
export function argsOf<Method extends keyof typeof argsSchemas>(
  method: Method,
  args: readonly unknown[],
): ArgsOf<Method> {
  const parsed = v.safeParse(argsSchemas[method] as v.GenericSchema, args);
  if (parsed.success) return parsed.output as ArgsOf<Method>;
  const { message, path = [] } = parsed.issues[0];
  const where = path.slice(1).map(({ key }) => String(key));
  const subject = where.length === 0 ? method : `${method} (${where.join('.')})`;
  throw badInput(`${subject}: ${message}`.slice(0, 300));
}
