import { describe, expect, test } from 'vitest';
import { VirtualClock } from '../../kernel/testing/virtual-clock.ts';
import { IceServers, type IceServersOptions } from './ice-servers.ts';

const turn = 'turn:turn.example.org';
const stun = { urls: ['stun:stun.example.org'] };

function tab(options: Partial<IceServersOptions> = {}) {
  const clock = new VirtualClock(undefined, 'turn');
  const asked: string[] = [];
  const reports: string[] = [];
  const server = {
    seconds: 1_000,
    answer: (body: unknown): Promise<Response> => Promise.resolve(Response.json(body)),
  };
  const ice = new IceServers({
    clock,
    fixed: [stun],
    turn: true,
    report: (level, message) => reports.push(`${level}: ${message}`),
    ask: (url) => {
      asked.push(String(url));
      return server.answer({
        urls: [turn],
        username: `user ${asked.length}`,
        credential: 'c',
        seconds: server.seconds,
      });
    },
    tryOut: () => undefined,
    ...options,
  });
  const user = () => ice.list(true).find(({ username }) => username !== undefined)?.username;
  return { clock, asked, reports, server, ice, user };
}

describe('ICE servers', () => {
  test('fetch TURN credentials before the first dial, and renew them at half their lifetime', async () => {
    const { clock, asked, ice, user } = tab();
    expect(ice.list(true)).toEqual([stun]);
    await Promise.all([ice.ready(), ice.ready()]);
    expect(ice.list(true)).toEqual([stun, { urls: [turn], username: 'user 1', credential: 'c' }]);
    // Only a peer without a direct route should take up the relay's ports.
    expect(ice.list(false)).toEqual([stun]);
    await clock.advance(499_000);
    await ice.ready();
    expect(user()).toBe('user 1');
    await clock.advance(1_001);
    await ice.ready();
    expect(user()).toBe('user 2');
    expect(asked).toEqual(['/turn.json', '/turn.json']);
  });

  test('do not delay a dial while the site is down, and keep the old credentials', async () => {
    const { clock, asked, server, ice, user } = tab();
    await ice.ready();
    await clock.advance(600_000);
    server.answer = () => Promise.reject(new TypeError('offline'));
    await ice.ready();
    await ice.ready();
    expect([user(), asked.length]).toEqual(['user 1', 2]);
    await clock.advance(11_000);
    server.answer = () => new Promise(() => undefined);
    let dialled = false;
    void ice.ready().then(() => (dialled = true));
    await clock.advance(1_900);
    expect(dialled).toBe(false);
    await clock.advance(200);
    expect(dialled).toBe(true);
  });

  test.each([
    null,
    'nonsense',
    { urls: turn },
    { urls: [turn], username: 'u', credential: 'c', seconds: 0 },
  ])('are unchanged if the site responds with %o', async (body) => {
    const { ice } = tab({ ask: () => Promise.resolve(Response.json(body)) });
    await ice.ready();
    expect(ice.list(true)).toEqual([stun]);
  });

  test('fetch nothing if the site has no TURN server', async () => {
    const { asked, ice } = tab({ turn: false });
    await ice.ready();
    expect(asked).toEqual([]);
  });

  test('omit each URL that the browser rejects, with a warning', () => {
    const { ice, reports } = tab({
      fixed: [{ urls: ['stun:a.example', 'stuns:a.example'] }, { urls: 'turn:b.example' }],
      tryOut: ({ urls }) => {
        if (urls !== 'stun:a.example') throw new DOMException('refused', 'NotSupportedError');
      },
    });
    expect(ice.list(true)).toEqual([{ urls: ['stun:a.example'] }]);
    expect(reports).toEqual(
      ['stuns:a.example', 'turn:b.example'].map(
        (url) => `warning: Ignoring the site’s ICE server ${url}: this browser rejects it.`,
      ),
    );
  });
});
