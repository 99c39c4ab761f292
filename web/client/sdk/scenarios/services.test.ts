// Users list, request and register services by their URIs.
import { describe, expect, test } from 'vitest';
import { blocksContract } from '../../../protocol/contracts/blocks.ts';
import type { Contract } from '../../../protocol/contract.ts';
import type { Bus } from '../../../platform/service.ts';
import { FakeOperatorClient, signedList } from '../../../kernel/testing/fake-operator.ts';
import type { RequestVerb } from '../../api/types.ts';
import type { LullError } from '../errors.ts';
import { pendingRequestsMax } from '../services/kernel-backend.ts';
import { lullOf } from '../testing/lull-of.ts';
import { TestNetwork, type Tab } from '../testing/test-network.ts';

const MiB = 1024 * 1024;
const uriOf = ({ lull: { self } }: Tab) => `lull://${self.group}/${self.peer}`;
const codeOf = (work: Promise<unknown>) =>
  work.then(
    () => 'ok',
    ({ code }: LullError) => code,
  );
const times = <T>(length: number, start: (n: number) => Promise<T>) =>
  Promise.all(Array.from({ length }, (_, n) => start(n)));
const hang = () => new Promise(() => undefined);

async function open(layout: Parameters<typeof TestNetwork.open>[1] = {}) {
  const net = await TestNetwork.open('services', { groups: 1, viewers: 2, ...layout });
  const [ada, ben, donor] = net.tabs as [Tab, Tab, Tab];
  const send = (from: Tab, to: Tab, path: string, verb?: RequestVerb, value?: unknown) =>
    from.lull.request(`${uriOf(to)}/${path}`, verb, value);
  const ask = (...args: Parameters<typeof send>) => net.settle(send(...args));
  return { net, ada, ben, donor, send, ask };
}

test('the same code uses this tab, a member and a peer of another group', async () => {
  const { net, ada, donor, ask } = await open({ groups: 3 });
  const uris = (await net.settle(ada.lull.findPeers())).map(({ uri }) => uri);
  expect([uris[0], uris.toSorted()]).toEqual([uriOf(ada), net.tabs.map(uriOf).toSorted()]);
  const value = { at: new Date(5), data: Float64Array.of(0.5), big: 2n ** 70n };
  for (const tab of [ada, donor, net.tabs.at(-1)!]) {
    expect(await net.settle(ada.lull.services(uriOf(tab)))).toContainEqual({
      name: 'clock',
      uri: `${uriOf(tab)}/clock`,
      resources: { time: ['get'] },
    });
    await net.clock.advance(7);
    const time = (await ask(ada, tab, 'clock/time')) as number;
    expect([time % 100, Math.abs(net.clock.wall() - time) < 1_000]).toEqual([0, true]);
    for (const key of ['a/b', 'ab']) await ask(ada, tab, `storage/values/${key}`, 'replace', value);
    expect(await ask(ada, tab, 'storage/values/a/b')).toEqual(value);
    expect(await ask(ada, tab, 'storage/values/a', 'query')).toMatchObject([{ key: 'a/b' }]);
    expect(await ask(ada, tab, 'storage/values/a/b', 'delete')).toBe(true);
    expect(await codeOf(ask(ada, tab, 'storage/values/a/b'))).toBe('not-found');
  }
});

test("every other operation is refused, also in the caller's own tab", async () => {
  const { net, ada, donor, send } = await open();
  const modules = import.meta.glob<Record<string, Contract>>(
    ['../../../protocol/contracts/*.ts', '!**/*.test.ts'],
    { eager: true },
  );
  const operations = Object.values(modules)
    .flatMap((module) => Object.entries(module).filter(([name]) => name.endsWith('Contract')))
    .flatMap(([, contract]) => contract.operations)
    .map(({ service, resource, verb }) => [`${service}/${resource}`, verb as RequestVerb] as const);
  for (const tab of [ada, donor]) {
    const codes = await net.settle(
      Promise.all(operations.map((each) => codeOf(send(ada, tab, ...each)))),
    );
    expect(
      operations.filter((_, at) => codes[at] !== 'refused').map((each) => each.join(' ')),
    ).toEqual([
      'clock/time get',
      'kernel/services query',
      ...['get', 'query', 'replace', 'delete'].map((verb) => `storage/values ${verb}`),
    ]);
  }
  expect(await net.settle(codeOf(send(ada, donor, 'notify/1', 'update')))).toBe('refused');
});

describe('storage', () => {
  const key = 'storage/values/key';

  test("hides a value from other identities, and keeps it over its donor's reload", async () => {
    const { net, ada, ben, donor, ask } = await open();
    await ask(ada, donor, key, 'replace', 'mine');
    expect(await codeOf(ask(ben, donor, key))).toBe('not-found');
    expect(await ask(ben, donor, 'storage/values', 'query')).toEqual([]);
    expect(await ask(ben, donor, key, 'delete')).toBe(false);
    await ask(ben, donor, key, 'replace', 'his');
    await net.kill([donor]);
    expect(await ask(ada, await net.join(donor.name, false), key)).toBe('mine');
  });

  test('needs consent to write, but not to read', async () => {
    const { net, ada, ben, donor, ask } = await open();
    expect(await codeOf(ask(ada, ben, key, 'replace', 1))).toBe('refused');
    await net.setLimits([donor], { never: [ben.lull.self.identity] });
    expect(await codeOf(ask(ben, donor, key, 'replace', 1))).toBe('refused');
    await ask(ada, donor, key, 'replace', 1);
    await net.settle(donor.lull.donate(false));
    expect(await codeOf(ask(ada, donor, key, 'replace', 2))).toBe('refused');
    expect(await ask(ada, donor, key)).toBe(1);
  });

  test('limits each identity and all together, counts as used, and expires', async () => {
    const { net, ada, donor, send, ask } = await open({ size: 6 });
    await net.setLimits([donor], { storageMiB: 8 });
    let used = 0;
    donor.kernel.bus.watch(blocksContract, 'usage', ({ usedBytes }) => (used = usedBytes));
    const stored = [];
    for (const tab of net.tabs.filter((other) => other !== donor)) {
      const write = (n: number) =>
        codeOf(send(tab, donor, key + n, 'replace', new Uint8Array(120_000)));
      stored.push(
        5 - (await net.settle(times(5, write))).filter((code) => code === 'storage').length,
      );
    }
    expect(stored).toEqual([2, 2, 2, 2, 0]);
    await net.eventually(() => used > 8 * 120_000);
    const pass = async (days: number) => {
      for (let halves = 0; halves < 2 * days; halves++) {
        net.clock.skip(12 * 3_600_000);
        await net.clock.advance(61_000);
      }
    };
    await pass(14);
    expect(used).toBeGreaterThan(8 * 120_000);
    await pass(2);
    expect([used, await ask(ada, donor, 'storage/values', 'query')]).toEqual([0, []]);
  });

  test('drops the values of an identity that the operator has denied', async () => {
    const operator = new FakeOperatorClient();
    const { net, ada, ben, donor, ask } = await open({ start: () => ({ operator }) });
    for (const tab of [ada, ben]) await ask(tab, donor, key, 'replace', 1);
    operator.list = await signedList(1, [
      { what: 'identity', id: ben.lull.self.identity, reason: 'Spam.' },
    ]);
    await net.clock.advance(500_000);
    expect(await donor.storage.keys('meta', 'storage/values/')).toMatchObject({
      value: [`storage/values/${ada.lull.self.identity}/key`],
    });
  });

  test("stops at the donor's upload limit, even in a burst", async () => {
    const { net, ada, donor, send, ask } = await open();
    await net.setLimits([donor], { uploadMiBPerDay: 3 });
    await ask(ada, donor, key, 'replace', new Uint8Array(MiB));
    const codes = await net.settle(times(20, () => codeOf(send(ada, donor, key))));
    expect(codes.filter((code) => code !== 'refused')).toEqual(['ok', 'ok', 'ok']);
    await net.clock.advance(20_000);
    await expect(ask(ada, donor, key)).rejects.toThrow('upload limit');
    expect(await ask(ada, donor, key, 'delete')).toBe(true);
  });
});

describe("a page's service", () => {
  test('still answers after many requests have hung, and fails its caller when it leaves', async () => {
    const { net, ada, ben, ask } = await open();
    const { uri, name } = await net.settle(ben.lull.serve({ it: { get: () => 1, submit: hang } }));
    const submit = (timeoutMs: number) =>
      codeOf(ada.lull.request(`${uri}/it`, 'submit', 0, { timeoutMs }));
    const codes = await net.settle(times(pendingRequestsMax + 1, () => submit(100)));
    expect(new Set(codes)).toEqual(new Set(['too-late']));
    const pending = submit(600_000);
    expect(await ask(ada, ben, `${name}/it`)).toBe(1);
    await net.kill([ben]);
    expect(await net.settle(pending, 60_000)).toBe('unreachable');
  });

  test('is registered again when the kernel restarts', async () => {
    const { net, ada, ben } = await open();
    let { bus } = ben.kernel;
    const listeners: ((bus: Bus) => void)[] = [];
    const page = lullOf(net, ben, bus, {
      bus: () => bus,
      onKernel(listener) {
        listeners.push(listener);
        listener(bus);
        return () => undefined;
      },
    });
    const service = await net.settle(page.serve({ it: { get: () => 1 } }));
    await net.kill([ben]);
    ({ bus } = (await net.join(ben.name, false)).kernel);
    for (const listener of listeners) listener(bus);
    expect(await net.settle(ada.lull.request(`${service.uri}/it`))).toBe(1);
  });
});
