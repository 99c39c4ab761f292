// The list of all gateway routes.
import { othersIn } from '../status.ts';
import { appRoutes } from './app-routes.ts';
import { jobRoutes, nameJob } from './job-routes.ts';
import { json, type Route } from './route.ts';
import { text, type Network } from './schemas.ts';
import { answerSoap, soapType } from './soap.ts';
import { wsdl } from './wsdl.ts';

const binary = { type: 'string', format: 'binary' };

export const routes: readonly Route[] = [
  {
    method: 'get',
    path: '/',
    summary: "Returns the gateway's network and identity",
    responses: json('Network'),
    async handle({ net, about }): Promise<Network> {
      const { site, self, embedded, encodedValues = false } = net;
      return {
        site,
        identity: self.identity,
        name: self.name,
        others: othersIn(net),
        encodedValues,
        attachedResults: true,
        embedded,
        ...about,
      };
    },
  },
  ...jobRoutes,
  ...appRoutes,
  {
    method: 'post',
    path: '/objects',
    summary: 'Stores the request body in the network',
    query: { name: text('A display name.') },
    body: { '*/*': binary },
    status: 201,
    responses: json('ObjectRef'),
    handle: async ({ net, query: { name }, upload, type }) =>
      net.put(await upload(), { ...(name !== undefined && { name }), ...(type !== undefined && { type }) }),
  },
  {
    method: 'get',
    path: '/objects/{id}',
    summary: 'Downloads an object by its id',
    responses: { 'application/octet-stream': binary },
    async handle({ net, id, header, stream, signal }) {
      const data = await net.get(id, { signal });
      header('Content-Length', String(data.size));
      await stream(data.type || 'application/octet-stream', data.stream() as unknown as AsyncIterable<Uint8Array>);
    },
  },
  {
    method: 'get',
    path: '/python-packages/{id}',
    summary: 'Checks whether the site can supply the named Python package',
    responses: json({ type: 'boolean' }),
    handle: async ({ net, id }) => net.hasPythonPackage(id),
  },
  {
    method: 'get',
    path: '/soap',
    summary: 'Returns the WSDL document for SOAP clients',
    query: { wsdl: text('Ignored; some clients add it.') },
    responses: { 'text/xml': text() },
    handle: async ({ address, write }) => write('text/xml', wsdl(address)),
  },
  {
    method: 'post',
    path: '/soap',
    summary: 'Runs a job for a SOAP 1.2 client',
    body: { [soapType]: text() },
    responses: { [soapType]: text() },
    async handle(exchange) {
      const answer = await answerSoap(await exchange.body().text(), (spec) => exchange.net.submit(spec));
      if (answer.job !== undefined) nameJob(exchange, answer.job);
      exchange.write(answer.type ?? soapType, answer.text, answer.status);
    },
  },
];
