// The gateway's routes for apps.
import type { AppRequest } from './page-app-requests.ts';
import type { Route } from './routes.ts';
import { anything, list, object, schemaOf, text, whole, type Schema } from './schemas.ts';

const app = schemaOf('App');
const callerName = text('What you call them.');

/** The page reads the body and writes the answer, because values in them may be more than JSON has. */
const route = (
  request: AppRequest,
  method: Route['method'],
  path: string,
  { summary, sent, answered = app, ...more }: { summary: string; sent?: Schema; answered?: Schema } & Pick<Route, 'status' | 'query'>,
): Route => ({
  method,
  path,
  summary,
  ...more,
  ...(sent && { body: { 'application/json': sent } }),
  answers: { 'application/json': answered },
  answer: async ({ call, id, query, body, write }) =>
    write('application/json', await call('app', request, id, query, sent && body()), more.status),
});

export const appRoutes: readonly Route[] = [
  route('host', 'post', '/apps', { summary: 'Hosts an app: donors keep it alive', sent: schemaOf('NewApp'), status: 201 }),
  route('list', 'get', '/apps', { summary: 'The apps of this group', answered: list(app) }),
  route('info', 'get', '/apps/{id}', { summary: 'Who keeps an app, and why it does not answer' }),
  route('call', 'post', '/apps/{id}/call', {
    summary: 'Calls it; status 403 where it throws, or the caller is not invited',
    query: { credential: text('From its owner.'), form: { enum: ['json', 'typed'], default: 'json', description: 'As for results.' } },
    sent: anything('Any value; for a compiled program, a text.'),
    answered: anything('What the app answers.'),
  }),
  route('upgrade', 'post', '/apps/{id}/upgrade', {
    summary: 'Replaces its code while it runs',
    sent: schemaOf('AppVersion'),
    answered: object({ version: whole(), from: { enum: ['state', 'files'] } }, ['version', 'from']),
  }),
  route('configure', 'post', '/apps/{id}/configure', { summary: 'Changes its settings', sent: schemaOf('AppSettings') }),
  route('grant', 'post', '/apps/{id}/grant', {
    summary: 'Invites a caller',
    sent: callerName,
    answered: text('Their credential. It is told only once.'),
  }),
  route('revoke', 'post', '/apps/{id}/revoke', { summary: 'Takes an invitation back', sent: callerName }),
  route('restart', 'post', '/apps/{id}/restart', { summary: 'Goes on from its last saved state, when those who kept it are gone' }),
  route('end', 'post', '/apps/{id}/end', { summary: 'Ends it; its data is deleted' }),
];
