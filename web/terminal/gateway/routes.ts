// Everything that can be asked of a gateway.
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
    summary: 'Which network this is, and whose jobs',
    answers: json('Network'),
    async answer({ net, about }): Promise<Network> {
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
    summary: 'Stores what is sent in the network',
    query: { name: text('For people.') },
    body: { '*/*': binary },
    status: 201,
    answers: json('ObjectRef'),
    answer: async ({ net, query: { name }, upload, type }) =>
      net.put(await upload(), { ...(name !== undefined && { name }), ...(type !== undefined && { type }) }),
  },
  {
    method: 'get',
    path: '/objects/{id}',
    summary: 'Data of the network, by its id',
    answers: { 'application/octet-stream': binary },
    async answer({ net, id, header, stream, signal }) {
      const data = await net.get(id, { signal });
      header('Content-Length', String(data.size));
      await stream(data.type || 'application/octet-stream', data.stream() as unknown as AsyncIterable<Uint8Array>);
    },
  },
  {
    method: 'get',
    path: '/python-packages/{id}',
    summary: 'Whether the site can supply the Python package of this name',
    answers: json({ type: 'boolean' }),
    answer: async ({ net, id }) => net.hasPythonPackage(id),
  },
  {
    method: 'get',
    path: '/soap',
    summary: 'What a SOAP client must know, as WSDL',
    query: { wsdl: text('Some clients add it.') },
    answers: { 'text/xml': text() },
    answer: async ({ address, write }) => write('text/xml', wsdl(address)),
  },
  {
    method: 'post',
    path: '/soap',
    summary: 'Runs a job for a SOAP 1.2 client',
    body: { [soapType]: text() },
    answers: { [soapType]: text() },
    async answer(exchange) {
      const answer = await answerSoap(await exchange.body().text(), (spec) => exchange.net.submit(spec));
      if (answer.job !== undefined) nameJob(exchange, answer.job);
      exchange.write(answer.type ?? soapType, answer.text, answer.status);
    },
  },
];
