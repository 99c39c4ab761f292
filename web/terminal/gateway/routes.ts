// The list of all gateway routes.
import { appRoutes } from './app-routes.ts';
import { networkInfoOf, soleCopyNote } from './gateway-info.ts';
import { jobRoutes, setJobHeaders } from './job-routes.ts';
import { json, type GatewayRoute } from './route.ts';
import { binary, list, object, text } from './schemas.ts';
import { handleSoapRequest, soapType } from './soap.ts';
import { wsdl } from './wsdl.ts';

export const routes: readonly GatewayRoute[] = [
  {
    method: 'get',
    path: '/',
    summary: "Returns the gateway's network and identity",
    responses: json('Network'),
    handle: async ({ net, about }) => networkInfoOf(net, about),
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
    async handle({ net, about, query: { name }, upload, uploads, type, header }) {
      const stored = await uploads.put(net, await upload(), {
        ...(name !== undefined && { name }),
        ...(type !== undefined && { type }),
      });
      if ('copies' in stored && stored.copies === 0 && !net.embedded)
        header('Lull-Notes', JSON.stringify([soleCopyNote('file', about)]));
      return stored;
    },
  },
  {
    method: 'get',
    path: '/sole-copies',
    summary: 'Lists the jobs and files that only the gateway has',
    responses: json(object({ jobs: list(text()), files: list(text()) })),
    handle: ({ net }) => net.soleCopies(),
  },
  {
    method: 'get',
    path: '/uploads',
    summary: 'Describes each running upload: its size, rate and time left',
    responses: json(list(text())),
    handle: async ({ net, uploads }) => uploads.describe(net),
  },
  {
    method: 'get',
    path: '/objects/{id}',
    summary: 'Downloads an object by its id',
    responses: { 'application/octet-stream': binary },
    async handle({ net, id, header, stream, signal }) {
      const data = await net.get(id, { signal });
      header('Content-Length', String(data.size));
      await stream(
        data.type || 'application/octet-stream',
        data.stream() as unknown as AsyncIterable<Uint8Array>,
      );
    },
  },
  {
    method: 'delete',
    path: '/objects/{id}',
    summary: 'Deletes a stored file, unless a job or an app uses it',
    responses: json(object({})),
    async handle({ net, id }) {
      await net.deleteFile(id);
      return {};
    },
  },
  {
    method: 'get',
    path: '/storage',
    summary: 'Returns what the jobs and files of this identity occupy',
    responses: json('Storage'),
    async handle({ net }) {
      await net.findJobs();
      return net.storage();
    },
  },
  {
    method: 'get',
    path: '/python-versions',
    summary: "Lists the versions of the site's Python and its packages",
    responses: json(list(text())),
    handle: ({ net }) => net.pythonVersions(),
  },
  {
    method: 'get',
    path: '/python-packages',
    summary: "Lists the packages of the site's lock file",
    responses: json(
      list(
        object({
          name: text(),
          version: text(),
          compiled: { type: 'boolean' },
          imports: list(text()),
          depends: list(text()),
        }),
      ),
    ),
    handle: ({ net }) => net.pythonPackages(),
  },
  {
    method: 'get',
    path: '/python-packages/{id}/requirements',
    summary: "Lists what the site's wheel requires, or gives null if the site cannot supply it",
    responses: json({ ...list(text()), type: ['array', 'null'] }),
    handle: ({ net, id }) => net.pythonRequirements(id),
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
      const response = await handleSoapRequest(await exchange.body().text(), (spec) =>
        exchange.net.submit(spec),
      );
      if (response.job !== undefined) {
        setJobHeaders(exchange, response.job.id);
        exchange.acknowledgeWhenSent(response.job);
      }
      exchange.write(response.type ?? soapType, response.text, response.status);
    },
  },
];
