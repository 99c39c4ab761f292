import { once } from 'node:events';
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { cloudflaredOutput, tailscaleOutput } from '../testing/tunnel-output.ts';
import { keepTunnel, type ProbeResult } from './tunnel-keeper.ts';
import { chooseTunnels, cloudflared, tailscale, type TunnelProgram } from './tunnel-programs.ts';

const ssh = chooseTunnels(['ssh', 'service'], {})[0]!;
const [one, two] = ['https://one.test', 'https://two.test'];
const silence = { kind: 'silent', reason: 'no response' } as const;

beforeEach(() => {
  vi.useFakeTimers();
  return () => vi.useRealTimers();
});

function keep(program: TunnelProgram, fixedOrigin?: string, hasAlternative = false) {
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const tunnel = {
    working: '',
    failure: { kind: 'refused', reason: 'status 502' } as ProbeResult,
    hasVisitors: false,
    starts: 0,
    probed: new Set<string>(),
    addresses: [] as string[],
    reports: [] as string[],
    print: (() => {}) as (...lines: string[]) => void,
    exit: () => {},
    pass: (seconds: number) => vi.advanceTimersByTimeAsync(seconds * 1_000),
  };
  void keepTunnel(
    {
      program,
      fixedOrigin,
      hasAlternative,
      async run(onLine, signal) {
        tunnel.starts++;
        tunnel.print = (...lines) => lines.forEach((line) => onLine(line));
        await Promise.race([
          once(signal, 'abort'),
          new Promise<void>((end) => (tunnel.exit = end)),
        ]);
      },
      async probe(origin) {
        tunnel.probed.add(origin);
        return origin === tunnel.working ? { kind: 'reached' } : tunnel.failure;
      },
      hasVisitors: () => tunnel.hasVisitors,
      onAddress: (origin) => tunnel.addresses.push(origin),
      report: (message) => tunnel.reports.push(message),
    },
    stop.signal,
  );
  return tunnel;
}

async function working() {
  const tunnel = keep(ssh);
  tunnel.working = one;
  tunnel.print(`Forwarding ${one}.`);
  await tunnel.pass(0.1);
  expect(tunnel.addresses).toEqual([one]);
  return tunnel;
}

test.each([
  { hasWorked: false, starts: 1, report: /cannot open a tunnel[^]*Logged out/ },
  { hasWorked: true, starts: 2, report: /is being restarted/ },
])('a program gives way to the next unless it has worked: $hasWorked', async (expected) => {
  const tunnel = keep(ssh, undefined, true);
  if (expected.hasWorked) tunnel.working = one;
  tunnel.print(one, 'Logged out.');
  await tunnel.pass(0.1);
  tunnel.exit();
  await tunnel.pass(5);
  expect([tunnel.starts, tunnel.reports]).toEqual([
    expected.starts,
    [expect.stringMatching(expected.report)],
  ]);
});

test('names the port that cloudflared needs, when it opens no tunnel', async () => {
  const tunnel = keep(cloudflared);
  await tunnel.pass(20);
  expect(tunnel.reports).toEqual([expect.stringContaining('port 7844')]);
});

test('gives an address only once it leads to this site, whatever else is printed', async () => {
  const tunnel = keep(ssh);
  tunnel.print(
    'See https://docs.test/faq',
    `a.test tunneled, ${one}`,
    'Log in: https://admin.test/',
  );
  await tunnel.pass(5);
  expect(tunnel.addresses).toEqual([]);
  tunnel.working = one;
  await tunnel.pass(1);
  expect([...tunnel.probed]).toEqual([one, 'https://admin.test']);
  await tunnel.pass(600);
  expect(tunnel).toMatchObject({ addresses: [one], reports: [], starts: 1 });
});

test("does not look up cloudflared's name before it can exist", async () => {
  const tunnel = keep(cloudflared);
  tunnel.working = cloudflaredOutput.origin;
  tunnel.print(...cloudflaredOutput.created);
  await tunnel.pass(3);
  tunnel.print(cloudflaredOutput.registered);
  await tunnel.pass(9);
  expect(tunnel.probed.size).toBe(0);
  await tunnel.pass(2);
  expect(tunnel).toMatchObject({ addresses: [cloudflaredOutput.origin], reports: [] });
});

test('shows what a program waits for, and goes on when the user has done it', async () => {
  const tunnel = keep(tailscale);
  tunnel.print(...tailscaleOutput.notEnabled);
  await tunnel.pass(300);
  expect(tunnel.reports).toEqual([expect.stringContaining('login.tailscale.com/f/funnel?node=n1')]);
  tunnel.working = tailscaleOutput.origin;
  tunnel.print(...tailscaleOutput.serving);
  await tunnel.pass(0.1);
  expect(tunnel).toMatchObject({ addresses: [tailscaleOutput.origin], starts: 1 });
});

test('retries a failing program ever more slowly, and reports the same failure once', async () => {
  const tunnel = keep(cloudflared);
  for (let second = 0; second < 120; second++) {
    tunnel.print(`10:00:${tunnel.starts} ${cloudflaredOutput.refused}`);
    tunnel.exit();
    await tunnel.pass(1);
  }
  expect(tunnel.starts).toBeLessThan(10);
  expect(tunnel.reports).toEqual([expect.stringContaining('no such host')]);
});

test('restarts a program that ends, and announces its next address', async () => {
  const tunnel = await working();
  tunnel.exit();
  await tunnel.pass(1);
  tunnel.working = two;
  tunnel.print(two);
  await tunnel.pass(0.1);
  expect(tunnel).toMatchObject({ addresses: [one, two], starts: 2 });
});

test("never moves to an address that a stranger's request has put in the output", async () => {
  const tunnel = await working();
  tunnel.working = two;
  tunnel.print(`GET /?${two} 404`);
  await tunnel.pass(600);
  expect(tunnel.addresses).toEqual([one]);
  expect([...tunnel.probed]).toEqual([one]);
});

test.each([
  { hasVisitors: true, failure: { kind: 'refused', reason: 'status 404' } },
  { hasVisitors: false, failure: silence },
])('restarts a program whose address is $failure.kind without its noticing', async (state) => {
  const tunnel = Object.assign(await working(), state, { working: '' });
  await tunnel.pass(32);
  expect(tunnel.starts).toBe(2);
  expect(tunnel.reports).toEqual([
    expect.stringContaining(`no longer leads here (${state.failure.reason})`),
  ]);
});

test.each([
  ['donors fill the uplink', { hasVisitors: true, failure: silence }],
  ['this machine is offline', { failure: { kind: 'offline', reason: 'no network' } }],
])('keeps a program, and so its address, while %s', async (_, state) => {
  const tunnel = Object.assign(await working(), state, { working: '' });
  await tunnel.pass(3_600);
  expect(tunnel.starts).toBe(1);
});

test.each([
  { fixedOrigin: one, failure: silence, addresses: [one], advice: 'Try the link on a phone' },
  { fixedOrigin: undefined, failure: silence, addresses: [], advice: 'with --public' },
  {
    fixedOrigin: one,
    failure: { kind: 'refused', reason: 'status 502' },
    addresses: [],
    advice: '502',
  },
] as const)(
  'gives an unchecked address only if it is certain, and may work for others: $advice',
  async ({ fixedOrigin, failure, addresses, advice }) => {
    const tunnel = Object.assign(keep(ssh, fixedOrigin), { failure });
    tunnel.print(two);
    await tunnel.pass(3_600);
    expect(tunnel).toMatchObject({ addresses, starts: 1 });
    expect(tunnel.reports.at(-1)).toContain(advice);
  },
);
