// The gateway's routes for apps. The SDK checks what was sent.
import { appMethods } from '../../api/app-methods.ts';
import type { App, HostOptions } from '../../sdk/app-types.ts';
import { badInput } from '../../sdk/errors.ts';
import { typed } from '../../text/typed-json.ts';
import { allApps } from '../all-apps.ts';
import { lineOf } from '../reading.ts';
import { parseBody } from './job-in-body.ts';
import { json, methodRoutes, type Exchange, type Route } from './route.ts';
import { anything, list, object, schemaOf, text, whole } from './schemas.ts';

const appOf = ({ net, id, query }: Exchange): App => net.app(id, { credential: query['credential'] });
const sentIn = async ({ body }: Exchange) => parseBody(await body().text());

async function codeAndOptionsIn(exchange: Exchange): Promise<[string, HostOptions]> {
  const { code, expiresAt, ...options } = ((await sentIn(exchange)) ?? {}) as { code?: string; expiresAt?: string | Date };
  if (code === undefined) throw badInput('An app is one object: { "code": "export function onCall(call, state) { ... }" }.');
  return [code, { ...options, ...(expiresAt !== undefined && { expiresAt: new Date(expiresAt) }) }];
}

/** An app's values may be more than JSON has. */
const route = ({ answer, ...described }: Route): Route => ({
  ...described,
  async answer(exchange) {
    const line = await lineOf(await answer(exchange), exchange.query['form'] === 'typed' ? typed : undefined);
    exchange.write('application/json', line, described.status);
  },
});

export const appRoutes: readonly Route[] = [
  route({
    method: 'post',
    path: '/apps',
    summary: 'Hosts an app: donors keep it alive',
    body: json('NewApp'),
    status: 201,
    answers: json('App'),
    answer: async (exchange) => (await exchange.net.host(...(await codeAndOptionsIn(exchange)))).find(),
  }),
  route({
    method: 'get',
    path: '/apps',
    summary: "Your apps and the group's",
    answers: json(list(schemaOf('App'))),
    answer: ({ net }) => allApps(net),
  }),
  route({
    method: 'get',
    path: '/apps/{id}',
    summary: 'Who keeps an app, and why it does not answer',
    answers: json('App'),
    answer: (exchange) => appOf(exchange).find(),
  }),
  route({
    method: 'post',
    path: '/apps/{id}/call',
    summary: 'Calls it; status 403 if it throws, or the caller is not invited',
    query: { credential: text('From its owner.'), form: { enum: ['json', 'typed'], default: 'json', description: 'As for results.' } },
    body: json(anything('Any value; for a compiled program, a text.')),
    answers: json(anything('What the app answers.')),
    answer: async (exchange) => appOf(exchange).call(await sentIn(exchange)),
  }),
  route({
    method: 'post',
    path: '/apps/{id}/upgrade',
    summary: 'Replaces its code while it runs',
    body: json('AppVersion'),
    answers: json(object({ version: whole(), from: { enum: ['state', 'files'] } }, ['version', 'from'])),
    answer: async (exchange) => appOf(exchange).upgrade(...(await codeAndOptionsIn(exchange))),
  }),
  ...methodRoutes(appMethods, { path: '/apps/{id}', find: appOf, statusSchema: 'App', statusOf: (app) => app.find() }),
];
