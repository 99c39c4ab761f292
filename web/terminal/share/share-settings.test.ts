import { expect, test } from 'vitest';
import { optionsFromEnvironment } from '../../../signaling/options-from-environment.ts';
import type { ShareCommand } from '../commands/share.ts';
import { parseArguments } from '../parse-arguments.ts';
import { outsideServices, shareEnvironment } from './share-settings.ts';

const parse = (...args: string[]) => parseArguments(['share', ...args], {}) as ShareCommand;
const hostsIn = (env: Record<string, string | undefined>) =>
  outsideServices(env).map((line) => line.split(' ')[0]);

test("listens on loopback whatever the shell's settings, and names each outside service", () => {
  const env = shareEnvironment(parse(), { HOST: 'x86_64-conda-linux-gnu', PORT: '3000' });
  expect(optionsFromEnvironment(env)).toMatchObject({
    host: '127.0.0.1',
    port: 18_787,
    stun: null,
    iceServers: [{ urls: 'stun:stun.cloudflare.com:3478' }],
    sharesEngines: true,
  });
  expect(hostsIn(env)).toEqual([
    'stun.cloudflare.com',
    'cdn.jsdelivr.net',
    'registry.npmjs.org',
    'pypi.org',
  ]);
  const off = { PYTHON_MIRROR: 'off', REGISTRY_NPM: 'off', REGISTRY_PYPI: 'off' };
  expect(hostsIn(shareEnvironment(parse('--lan'), off))).toEqual([]);
  const own = {
    ...off,
    ICE_SERVERS: '[{"urls":"stun:lab.test"}]',
    PYTHON_MIRROR: 'https://m.test/a',
  };
  expect(hostsIn(shareEnvironment(parse(), own))).toEqual(['lab.test', 'm.test']);
});

test("splits the tunnel's command at spaces outside quotes", () => {
  const command = String.raw`"C:\Program Files\ssh.exe" -o 'User a b' --to={port}`;
  expect(parse('--tunnel', command).tunnel).toEqual([
    String.raw`C:\Program Files\ssh.exe`,
    '-o',
    'User a b',
    '--to={port}',
  ]);
});

test.each([
  [['--tunnel', 'ssh "a'], 'not closed'],
  [['--tunnel', ' '], 'must name a program'],
  [['--tunnel', 'ngrok', 'http'], 'command in quotes'],
  [['--tunnel', 'ssh', '--lan'], 'either --lan or --tunnel'],
  [['--public', 'https://a.test'], 'needs --tunnel'],
])('refuses %j', (args, message) => {
  expect(() => parse(...args)).toThrow(message);
});
