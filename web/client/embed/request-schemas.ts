// Schemas for the requests of an embedding page, which is untrusted. They cover the port's own
// frames and limits. The public API checks its arguments itself, as it does for any untyped code.
import * as v from 'valibot';
import { appMethods, type AppMethod } from '../api/app-methods.ts';
import { jobMethods, type JobMethod } from '../api/job-methods.ts';
import { pageItemsMax } from '../api/method.ts';
import {
  bytes,
  listOf,
  natural,
  objectIdSchema,
  peerIdSchema,
  positive,
  text,
} from '../../protocol/schemas.ts';
import { netMethods, resultsPerPullMax, valuesPerMessageMax } from '../sdk/remote/port-protocol.ts';
import { callTimeoutMsMax, codeBytesMax, userValueBytesMax } from '../../protocol/limits.ts';
import { badInput } from '../sdk/errors.ts';
import { publicResourcesSchema } from '../../protocol/contracts/kernel.ts';
import { requestVerbs } from '../../protocol/transport/request-verbs.ts';
import { uriCharsMax } from '../../protocol/transport/uri.ts';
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

const objectRefSchema = v.looseObject({ object: objectIdSchema });
const codeSchema = v.union(
  [text(codeBytesMax), objectRefSchema],
  'The code must be the source of an ES module, or a stored object that contains one.',
);

const nothing = v.strictTuple([]);
const appImage = v.strictTuple([codeSchema, v.looseObject({})]);

/**
 * The arguments that the public API does not check itself. Donation, limits and the user's settings
 * cannot be called at all.
 */
const argsSchemas = {
  page: v.strictTuple([
    natural,
    v.pipe(
      natural,
      v.maxValue(pageItemsMax, `At most ${pageItemsMax} items can be read per call.`),
    ),
  ]),
  start: v.strictTuple([positive, v.looseObject({})]),
  /** A list's number, its next values, and whether they are the last. */
  values: v.strictTuple([positive, listOf(v.any(), valuesPerMessageMax), v.boolean()]),
  isSoleCopy: v.strictTuple([objectIdSchema]),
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
  exportIdentity: nothing,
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
