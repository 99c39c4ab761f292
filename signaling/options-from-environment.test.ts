import { describe, expect, test } from 'vitest';
import { optionsFromEnvironment } from './options-from-environment.ts';

describe('the environment', () => {
  test('may be empty', () => {
    expect(optionsFromEnvironment({})).toMatchObject({
      port: 8787,
      host: '127.0.0.1',
      tls: null,
      iceServers: [],
      packagesMirror: { url: expect.stringContaining('/pyodide/') },
      limits: { groupPeersMax: 24 },
    });
  });

  test.each([
    [{ PORT: 'http' }, 'PORT must be an integer from 0 to 65535, not "http".'],
    [{ PORT: '70000' }, 'PORT must be'],
    [{ GROUP_PEERS_MAX: '25' }, 'GROUP_PEERS_MAX must be an integer from 1 to 24'],
    [{ ICE_SERVERS: 'stun:x' }, 'ICE_SERVERS is not valid JSON.'],
    [{ ICE_SERVERS: '{}' }, 'ICE_SERVERS is not a valid list of ICE servers'],
    [{ ICE_SERVERS: '[{"urls":"http://x"}]' }, 'urls must start with stun: or turn:'],
    [{ REGISTRY_NPM: 'http://me:secret@127.0.0.1/' }, 'REGISTRY_NPM must be'],
    [{ REGISTRY_PYPI: 'http://127.0.0.1/simple,files' }, 'REGISTRY_PYPI must be'],
    [{ PYTHON_MIRROR: 'wheels' }, 'PYTHON_MIRROR must be'],
    [{ PYTHON_MIRROR: 'http://me:secret@127.0.0.1/' }, 'PYTHON_MIRROR must be'],
    [{ SITE_NAME: 'x'.repeat(101) }, 'SITE_NAME may have at most 100 characters.'],
    [{ BOOT_DOCUMENT: '/nowhere/boot.xml' }, 'BOOT_DOCUMENT: cannot read'],
    [{ BOOT_DOCUMENT: import.meta.filename }, 'BOOT_DOCUMENT: Invalid boot document at line'],
    [{ TLS_CERT: '/x' }, 'HTTPS requires both TLS_CERT and TLS_KEY'],
    [
      { TLS_CERT: '/nowhere/c.pem', TLS_KEY: '/nowhere/k.pem' },
      'TLS_CERT: cannot read /nowhere/c.pem (ENOENT).',
    ],
  ])('%o aborts startup with a one-line message', (environment, message) => {
    expect(() => optionsFromEnvironment(environment)).toThrow(message);
  });

  test.each([
    ['', 0, []],
    ['0', 0, []],
    ['1', 1, []],
    ['true', 0, [expect.stringContaining('TRUST_PROXY')]],
  ])('with TRUST_PROXY=%s trusts %i proxies', (TRUST_PROXY, proxyHops, expected) => {
    const warnings: string[] = [];
    const options = optionsFromEnvironment({ TRUST_PROXY }, (line) => warnings.push(line));
    expect(options).toMatchObject({ proxyHops });
    expect(warnings).toEqual(expected);
  });

  test('set how long small groups wait for their merge', () => {
    expect(optionsFromEnvironment({}).limits).toMatchObject({ mergeAfterMs: 60_000 });
    expect(optionsFromEnvironment({ MERGE_AFTER_SECONDS: '3' }).limits).toMatchObject({
      mergeAfterMs: 3_000,
    });
  });

  test('passes ICE servers on unchanged', () => {
    const servers = [
      {
        urls: ['stun:a.example', 'turns:b.example:443?transport=tcp'],
        username: 'u',
        credential: 'c',
      },
    ];
    expect(optionsFromEnvironment({ ICE_SERVERS: JSON.stringify(servers) }).iceServers).toEqual(
      servers,
    );
  });
});
