// Generates /openapi.json from the routes.
import type { GatewayRoute } from './route.ts';
import { routes } from './routes.ts';
import { schemaOf, schemas, type Schema } from './schemas.ts';

const contentOf = (types: Readonly<Record<string, Schema>>) =>
  Object.fromEntries(Object.entries(types).map(([type, schema]) => [type, { schema }]));

const operationOf = ({
  method,
  path,
  summary,
  query = {},
  body,
  bodyIsOptional,
  status = 200,
  responses,
}: GatewayRoute) => ({
  operationId: `${method}${path.replaceAll(/[^a-z]+(\w?)/gi, (_, letter: string) => letter.toUpperCase())}`,
  summary,
  parameters: [
    ...(path.includes('{id}')
      ? [{ name: 'id', in: 'path', required: true, schema: { type: 'string' } }]
      : []),
    ...Object.entries(query).map(([name, { description, ...schema }]) => ({
      name,
      in: 'query',
      description,
      schema,
    })),
  ],
  ...(body && { requestBody: { required: bodyIsOptional !== true, content: contentOf(body) } }),
  responses: {
    [status]: { description: 'Success.', content: contentOf(responses) },
    default: {
      description: 'Error.',
      content: contentOf({ 'application/json': schemaOf('Fault') }),
    },
  },
});

const paths: Record<string, Record<string, ReturnType<typeof operationOf>>> = {};
for (const route of routes) (paths[route.path] ??= {})[route.method] = operationOf(route);

export const openApi = (url: string) => ({
  openapi: '3.1.0',
  info: {
    title: 'Lull gateway',
    version: '1',
    description: 'Submits jobs to a Lull network, and returns their results. Hosts and calls apps.',
  },
  servers: [{ url }],
  security: [{ basic: [] }, { bearer: [] }],
  paths,
  components: {
    schemas,
    securitySchemes: {
      basic: { type: 'http', scheme: 'basic', description: 'The token is the password.' },
      bearer: { type: 'http', scheme: 'bearer' },
    },
  },
});
