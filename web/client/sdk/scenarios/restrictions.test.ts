// The operator's access list and code policy, through the public API, on full kernels with a
// virtual clock.
import { expect, test } from 'vitest';
import { unwrap } from '../../../lib/outcome.ts';
import type { AccessList } from '../../../protocol/operator/access-list.ts';
import type { CodePolicy } from '../../../protocol/operator/code-policy.ts';
import { abuseContract } from '../../../protocol/contracts/abuse.ts';
import { listSandbox, type ListSandbox } from '../../../kernel/testing/list-app-sandbox.ts';
import {
  FakeOperatorClient,
  signedAccess,
  signedPolicy,
} from '../../../kernel/testing/fake-operator.ts';
import { TestNetwork, tripled, tripleIn } from '../testing/test-network.ts';

async function site(runs: 'jobs' | 'apps') {
  const network = await TestNetwork.open('restrictions', {
    groups: 0,
    size: 24,
    script: tripleIn(100),
  });
  const operator = new FakeOperatorClient();
  const sandboxes: ListSandbox[] = [];
  const join = (name: string) => {
    const sandbox = listSandbox(network.clock);
    sandboxes.push(sandbox);
    return network.join(name, name !== 'user', { operator, ...(runs === 'apps' && { sandbox }) });
  };
  const [ann, bob, user] = [await join('ann'), await join('bob'), await join('user')];
  await network.joined(network.tabs, 2);
  let version = 0;
  /** Ann fetches the lists, and the others receive them from her. */
  const spread = async () => {
    unwrap(await network.settle(ann.kernel.bus.ask(abuseContract.refreshLists, {})));
    await network.clock.advance(4_000);
  };
  const restrict = async (...restricted: AccessList['restricted']) => {
    operator.access = await signedAccess({ version: ++version, restricted });
    await spread();
  };
  const setPolicy = async (policy: Partial<CodePolicy>) => {
    operator.policy = await signedPolicy({ ...policy, version: ++version });
    await spread();
  };
  const sandboxesAlive = () => sandboxes.reduce((sum, { alive }) => sum + alive(), 0);
  return {
    network,
    join,
    ann,
    bob,
    user,
    restrict,
    setPolicy,
    sandboxesAlive,
    done: network.settle.bind(network),
  };
}

const approvalIn = (refusal: unknown) => ({
  hash: /its hash is (\w{64})/.exec(String(refusal))![1]!,
  note: '',
});

test('a finished job stays readable while its absent submitter is restricted', async () => {
  const { network, join, ann, user, restrict, done } = await site('jobs');
  const { id, ready } = await network.map(200, {}, user);
  await done(ready);
  await network.kill([user]);
  await network.eventually(() => ann.lull.job(id)?.state === 'done');
  await restrict('submit', 'host');
  const job = await done((await join('user')).lull.find(id));
  expect(await done(job.values())).toEqual(tripled(200));
});

test('a running job is suspended, also on donors that reload, and finishes when the restriction is lifted', async () => {
  const { network, join, bob, user, restrict, done } = await site('jobs');
  const job = await network.map(400, {}, user);
  await network.eventually(() => job.progress.committed > 0);
  await restrict('submit');
  const { runs } = network;
  await network.kill([bob]);
  await join('bob');
  await network.clock.advance(30_000);
  expect([job.state, network.runs]).toEqual(['paused', runs]);
  await expect(done(job.resume())).rejects.toThrow(/Suspended\. Its owner needs a credential/);
  await restrict();
  expect(await done(job.values())).toEqual(tripled(400));
});

test('a suspended app has no sandbox, and resumes with all its writes', async () => {
  const { network, user, restrict, done, sandboxesAlive } = await site('apps');
  const app = await done(user.lull.host('first'));
  await done(app.call('a'));
  await restrict('host');
  expect(sandboxesAlive()).toBe(0);
  await expect(done(app.call('b'))).rejects.toThrow(/Suspended\. Its owner needs a credential/);
  await network.clock.advance(90_000);
  await restrict();
  expect(await done(app.call('all'))).toEqual(['a']);
});

test('approved code needs no credential, unless the job includes other code', async () => {
  const { network, user, restrict, setPolicy } = await site('jobs');
  const submit = (options = {}) => network.map(400, options, user);
  await restrict('submit');
  await setPolicy({ approved: [approvalIn(await submit().catch(String))] });
  await expect(
    submit({ redundancy: 2, compare: { module: 'export default () => true' } }),
  ).rejects.toThrow('need a credential');
  const job = await submit();
  await network.eventually(() => job.progress.committed > 0);
  await setPolicy({});
  expect(job.state).toBe('paused');
});

test('an approved app can be upgraded only to approved code', async () => {
  const { user, restrict, setPolicy, done } = await site('apps');
  await restrict('host');
  const first = approvalIn(await done(user.lull.host('first')).catch(String));
  await setPolicy({ approved: [first] });
  const app = await done(user.lull.host('first'));
  const refusal = await done(app.upgrade('second')).catch(String);
  expect(refusal).toContain('you need a credential');
  expect(await done(app.call('code'))).toContain('first');
  await setPolicy({ approved: [first, approvalIn(refusal)] });
  expect(await done(app.upgrade('second'))).toMatchObject({ version: 2 });
});

test('an app below its minimum version takes no calls, not even from a tab that ignores the policy, until it is upgraded with its state', async () => {
  const { network, user, setPolicy, done } = await site('apps');
  const app = await done(user.lull.host('first', { access: 'anybody' }));
  const unaware = (await network.join('unaware', false)).lull.app(app.id);
  await done(unaware.call('a'));
  await setPolicy({ minimumVersions: [{ app: app.id, version: 2 }] });
  for (const caller of [app, unaware])
    await expect(done(caller.call('b'))).rejects.toThrow('requires version 2');
  expect(app.info!.problem).toContain('requires version 2');
  await done(app.upgrade('second'));
  expect(await done(app.call('all'))).toEqual(['a']);
});
