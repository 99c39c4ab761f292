// The cases of the API's contract that depend on a real sandbox, frame or thread: in the site's
// page, through the frame, and in Node. api-contract.test.ts has all others.
import { randomBytes } from 'node:crypto';
import { expect, test } from '@playwright/test';
import { startCrossOriginServer } from '../../harness/cross-origin-server.ts';
import type * as NodeSdk from '../../../web/client/node/index.ts';
import type { Net } from '../../../web/client/api/connection-types.ts';
import type { Lull } from '../../../web/client/api/types.ts';
import {
  apiContractCases,
  type ApiContractCase,
} from '../../../web/client/sdk/testing/api-contract-cases.ts';
import { openCluster, type Cluster } from '../../harness/cluster.ts';
import { embeddedStorageArgs } from '../../harness/profile.ts';

interface Client {
  run(body: ApiContractCase['run']): Promise<unknown>;
  close(): Promise<unknown>;
}

let cluster: Cluster;
let closeCluster: () => Promise<void>;

test.beforeAll(async () => {
  ({ cluster, close: closeCluster } = await openCluster());
  await cluster.donor();
});
test.afterAll(() => closeCluster());

async function inNode(): Promise<Client> {
  const built = new URL('../../../dist/terminal/index.js', import.meta.url).href;
  const { connect } = (await import(built)) as typeof NodeSdk;
  const net = await connect(cluster.server.url, {
    identity: randomBytes(32).toString('hex'),
  });
  return { run: (body) => body(net), close: () => net.close() };
}

const clients = {
  async 'in a page'(): Promise<Client> {
    const { page, profile } = await cluster.join('/', { headless: true });
    const lull = await page.evaluateHandle((): Lull => globalThis.lull);
    return { run: (body) => lull.evaluate(body), close: () => profile.close() };
  },
  async 'through the frame'(): Promise<Client> {
    const [site, profile] = await Promise.all([
      startCrossOriginServer(),
      cluster.profile({ extraArgs: embeddedStorageArgs }),
    ]);
    const page = await profile.context.newPage();
    await page.goto(site.origin);
    const net = await page.evaluateHandle<Net>(
      `import('${cluster.server.url}/sdk.js').then((sdk) => sdk.connect())`,
    );
    return {
      run: (body) => net.evaluate(body),
      close: () => profile.close().then(() => site.close()),
    };
  },
  'in Node': inNode,
} satisfies Record<string, () => Promise<Client>>;

const { outerVariable, files, reduce } = apiContractCases(expect);
const casesByClient: readonly [keyof typeof clients, readonly ApiContractCase[]][] = [
  // A page and a frame each load the analyser of functions as a chunk of their own.
  ['in a page', [outerVariable, reduce]],
  ['through the frame', [outerVariable, files, reduce]],
  ['in Node', [reduce]],
];

for (const [where, cases] of casesByClient)
  test.describe(where, { tag: where === 'in a page' ? '@quick' : [] }, () => {
    let client: Client;
    test.beforeAll(async () => {
      client = await clients[where]();
      await expect
        .poll(() => client.run(async (net) => net.peers().length), { timeout: 30_000 })
        .toBeGreaterThan(1);
    });
    test.afterAll(() => client.close());

    for (const { name, run, expected } of cases)
      test(name, async () => expect(await client.run(run)).toEqual(expected));
  });
