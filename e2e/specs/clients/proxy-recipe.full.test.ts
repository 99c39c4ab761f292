// Tests the nginx configuration of docs/operating/deploying.md, in front of the built server.
import { expect, onTestFinished, test } from 'vitest';
import { openMultiServerSite } from '../../harness/multi-server-site.ts';

test('behind two proxies, the server sees the address that the outer one reports', async () => {
  const site = await openMultiServerSite(1, { TRUST_PROXY: '2' });
  onTestFinished(() => site.close());
  const [forged, visitor] = ['192.0.2.1', '192.0.2.2'];
  const headers = { 'X-Forwarded-For': `${forged}, ${visitor}` };
  const response = await fetch(`${site.url}/health`, { headers });
  expect(await response.json()).toMatchObject({ client: { address: visitor } });
});
