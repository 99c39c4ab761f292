// The gateway's routes for apps. The SDK validates the request bodies.
import { appMethods } from '../../client/api/app-methods.ts';
import type { App, HostOptions } from '../../client/api/app-types.ts';
import { badInput } from '../../client/sdk/errors.ts';
import { discoverApps } from '../handlers/discover-apps.ts';
import { parseBody } from './parse-job-request.ts';
import { json, methodRoutes, type RequestContext, type GatewayRoute } from './route.ts';
import { anything, list, object, schemaOf, text, integer } from './schemas.ts';

const appOf = ({ net, id, query }: RequestContext): App =>
  net.app(id, { credential: query['credential'] });
const readBody = async ({ body }: RequestContext) => parseBody(await body().text());

async function readCodeAndOptions(exchange: RequestContext): Promise<[string, HostOptions]> {
  const { code, expiresAt, ...options } = ((await readBody(exchange)) ?? {}) as {
    code?: string;
    expiresAt?: string | Date;
  };
  if (code === undefined)
    throw badInput(
      'The request body must be an object with "code": { "code": "export function onCall(call, state) { ... }" }.',
    );
  return [code, { ...options, ...(expiresAt !== undefined && { expiresAt: new Date(expiresAt) }) }];
}

export const appRoutes: readonly GatewayRoute[] = [
  {
    method: 'post',
    path: '/apps',
    summary: 'Hosts an app in the tabs of donors',
    body: json('NewApp'),
    status: 201,
    responses: json('App'),
    handle: async (exchange) =>
      (await exchange.net.host(...(await readCodeAndOptions(exchange)))).find(),
  },
  {
    method: 'get',
    path: '/apps',
    summary: "Lists your apps and your group's apps",
    responses: json(list(schemaOf('App'))),
    handle: ({ net }) => discoverApps(net),
  },
  {
    method: 'get',
    path: '/apps/{id}',
    summary: "Returns an app's status, including its keepers and any problem",
    responses: json('App'),
    handle: (exchange) => appOf(exchange).find(),
  },
  {
    method: 'post',
    path: '/apps/{id}/call',
    summary: 'Calls an app; status 403 if the app throws, or the caller is not invited',
    query: {
      credential: text("A credential from the app's owner."),
      form: {
        enum: ['json', 'typed'],
        default: 'json',
        description: 'See GET /jobs/{id}/results.',
      },
    },
    body: json(anything('Any value; a string for a compiled program.')),
    responses: json(anything("The app's response.")),
    handle: async (exchange) => appOf(exchange).call(await readBody(exchange)),
  },
  {
    method: 'post',
    path: '/apps/{id}/upgrade',
    summary: "Replaces a running app's code",
    body: json('AppVersion'),
    responses: json(object({ version: integer(), from: { enum: ['state', 'files'] } })),
    handle: async (exchange) => appOf(exchange).upgrade(...(await readCodeAndOptions(exchange))),
  },
  ...methodRoutes(appMethods, {
    path: '/apps/{id}',
    find: appOf,
    statusSchema: 'App',
    statusOf: (app) => app.find(),
  }),
];
