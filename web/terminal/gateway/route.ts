// The shape of a route: its handler together with its description for /openapi.json.
import type { BodySchema, MethodDescriptor } from '../../client/api/method.ts';
import type { NodeNet } from '../../client/node/connect.ts';
import type { Job } from '../../client/api/types.ts';
import type { ResultChunk } from '../output/formatted-result-stream.ts';
import type { AttachedJobs } from './attached-jobs.ts';
import type { GatewayInfo } from './gateway-info.ts';
import { parseBody } from './parse-job-request.ts';
import type { RunningUploads } from './running-uploads.ts';
import { schemaOf, type Schema, type SchemaName } from './schemas.ts';

export interface RequestContext {
  readonly net: NodeNet;
  readonly about: GatewayInfo;
  readonly attachedJobs: AttachedJobs;
  readonly uploads: RunningUploads;
  /** The `{id}` path parameter. */
  readonly id: string;
  readonly job: () => Promise<Job>;
  readonly query: Readonly<Record<string, string>>;
  /** The request's body and its type. It can be read once, by this or by `upload`. */
  readonly body: () => Response;
  /** The body as a temporary file, so that it may be larger than memory. */
  readonly upload: () => Promise<Blob>;
  readonly type: string | undefined;
  /** Which of these media types the client prefers; the first if it has no preference. */
  readonly accepts: (...types: string[]) => string | false;
  /** The gateway's URL, including the token. */
  readonly address: string;
  /** Aborted when the client disconnects. */
  readonly signal: AbortSignal;
  /** Acknowledges the job if the whole response is sent before the client disconnects. */
  readonly acknowledgeWhenSent: (job: Job) => void;
  /** The gateway finishes `work` before it exits with the program that started it. */
  readonly delayExit: (work: Promise<unknown>) => void;
  readonly header: (name: string, value: string) => void;
  /** Sends a complete response. */
  readonly write: (type: string, text: string, status?: number) => void;
  /** Streams `chunks` as the response, with backpressure. */
  readonly stream: (type: string, chunks: AsyncIterable<ResultChunk>) => Promise<void>;
}

export interface GatewayRoute {
  readonly method: 'get' | 'post' | 'delete';
  /** In OpenAPI syntax. */
  readonly path: string;
  readonly summary: string;
  readonly query?: Readonly<Record<string, Schema>>;
  /** By media type. */
  readonly body?: Readonly<Record<string, Schema>>;
  readonly bodyIsOptional?: boolean;
  readonly status?: number;
  /** By media type. */
  readonly responses: Readonly<Record<string, Schema>>;
  /** Writes the response, or returns a value to send as JSON. */
  readonly handle: (exchange: RequestContext) => Promise<unknown>;
}

export const json = (schema: BodySchema): Record<string, Schema> => ({
  'application/json': typeof schema === 'string' ? schemaOf(schema as SchemaName) : schema,
});

/** A kind of resource whose methods are in a table of web/client/api. */
export interface Resource<Target> {
  readonly path: string;
  readonly find: (exchange: RequestContext) => Target | Promise<Target>;
  /** The response of a method that returns nothing. */
  readonly statusSchema: SchemaName;
  readonly statusOf: (target: Target, exchange: RequestContext) => unknown;
}

/** A route for each method that has an HTTP binding. */
export function methodRoutes<Target>(
  methods: Readonly<Record<string, MethodDescriptor>>,
  resource: Resource<Target>,
): GatewayRoute[] {
  return Object.entries(methods).flatMap(([name, { http }]): GatewayRoute | [] => {
    if (http === undefined) return [];
    const { verb = 'post', path = name, summary, body, bodyIsOptional = false, returns } = http;
    return {
      method: verb,
      path: `${resource.path}/${path}`,
      summary,
      ...(body !== undefined && { body: json(body), bodyIsOptional }),
      responses: json(returns ?? resource.statusSchema),
      async handle(exchange) {
        const text = body === undefined ? '' : await exchange.body().text();
        const args = text === '' ? [] : [parseBody(text)];
        const target = await resource.find(exchange);
        const value = await (target as Record<string, (...rawArgs: unknown[]) => Promise<unknown>>)[
          name
        ]!(...args);
        return returns === undefined ? resource.statusOf(target, exchange) : value;
      },
    };
  });
}
