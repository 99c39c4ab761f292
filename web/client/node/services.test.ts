// Each kind of client registers and requests services in the same way.
import { describe, expect, test } from 'vitest';
import { userValueBytesMax } from '../../protocol/limits.ts';
import type { LullError } from '../sdk/errors.ts';
import { deferred } from '../sdk/lib/deferred.ts';
import { RunningNetwork } from './testing/running-network.ts';

const codeOf = (work: Promise<unknown>) =>
  work.then(
    () => 'ok',
    ({ code }: LullError) => code,
  );

describe.each(['inPage', 'inNode', 'throughFrame'] as const)('%s', (kind) => {
  async function open() {
    const network = await RunningNetwork.open('services', 1);
    return { net: await network[kind](), other: network.tabs[1]!.lull };
  }

  test('a service knows its caller, and its failures are typed', async () => {
    const { net, other } = await open();
    const { uri } = await net.serve({
      echo: { submit: (value, request) => ({ value, ...request }) },
      failing: {
        get: () => Promise.reject(new Error('Broken.')),
        query: () => Promise.reject(Object.assign(new Error('No.'), { code: 'refused' })),
        create: () => () => 1,
        insert: () => new Uint8Array(userValueBytesMax),
        submit: () => new Promise(() => undefined),
      },
    });
    for (const caller of [net, other]) {
      const { peer, identity } = caller.self;
      const value = new Set([1]);
      const reply = caller.request(`${uri}/echo/a/b`, 'submit', value);
      value.clear();
      expect(await reply).toEqual({ value: new Set([1]), peer, identity, path: ['a', 'b'] });
      await expect(caller.request(`${uri}/failing`)).rejects.toThrow(/handler failed: Broken\.$/);
      const verbs = ['get', 'query', 'create', 'insert', 'submit', 'drop'] as const;
      expect(
        await Promise.all(verbs.map((verb) => codeOf(caller.request(`${uri}/failing`, verb)))),
      ).toEqual(['internal', 'refused', 'internal', 'too-large', 'too-late', 'unknown-uri']);
    }
  });

  test('a name is unique, and free again after removal', async () => {
    const { net } = await open();
    const serve = (name: string) => net.serve({ it: { get: () => name } }, { name });
    const first = await serve('mine');
    const names = ['mine', 'ledger', 'kernel', 'user', 'Mine'];
    expect(await Promise.all(names.map((name) => codeOf(serve(name))))).toEqual([
      'conflict',
      'conflict',
      'refused',
      'refused',
      'bad-input',
    ]);
    await first.remove();
    expect((await net.services()).map(({ name }) => name)).not.toContain('mine');
    await serve('mine');
    await first.remove();
    expect(await net.request('lull://self/self/mine/it')).toBe('mine');
  });

  test('invalid arguments and internal operations are refused', async () => {
    const { net } = await open();
    const clock = 'lull://self/self/clock/time';
    const invalid = [
      net.request('clock/time'),
      net.request(clock, 'subscribe' as never),
      net.request(clock, 'get', () => 1),
      net.request(clock, 'get', 1, { timeoutMs: 0 }),
      net.services('nobody'),
      net.serve({ get: () => 1 } as never),
      net.serve({ it: { get: () => 1 } }, { access: 'private' } as never),
    ];
    expect(new Set(await Promise.all(invalid.map(codeOf)))).toEqual(new Set(['bad-input']));
    expect(await codeOf(net.request(clock, 'get', 1, { signal: AbortSignal.abort() }))).toBe(
      'aborted',
    );
    const consent = net.request('lull://self/self/resources/consent', 'replace', {
      donating: true,
    });
    expect(await codeOf(consent)).toBe('refused');
  });
});

test('closing a connection ends its services and their pending requests', async () => {
  const network = await RunningNetwork.open('closing', 1);
  const [net, other] = [await network.throughFrame(), network.tabs[1]!.lull];
  const called = deferred<void>();
  const { uri } = await net.serve({ it: { get: () => new Promise(() => called.resolve()) } });
  const pending = codeOf(other.request(`${uri}/it`));
  await called.promise;
  await net.close();
  expect([await pending, await codeOf(other.request(`${uri}/it`))]).toEqual([
    'unreachable',
    'unknown-uri',
  ]);
});
