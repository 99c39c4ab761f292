// Tests the built command, with a tunnel on loopback. e2e/share has the whole story, in the soak.
import { stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { loadOrCreateLanCertificate } from '../../../signaling/lan/lan-certificate.ts';
import { builtProgram, program, root } from '../testing/built-program.ts';

const lab = builtProgram();

const tunnel = `
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { createServer } from 'node:tls';
const pem = readFileSync('tunnel.pem');
const server = createServer({ key: pem, cert: pem }, (socket) => {
  const site = connect(process.argv[2], '127.0.0.1').on('error', () => socket.destroy());
  socket.on('error', () => site.destroy()).pipe(site).pipe(socket);
}).listen(0, '127.0.0.2', () => console.log('Forwarding https://127.0.0.2:' + server.address().port));`;

test("makes a private link, shows who joins, and serves this machine's programs", async () => {
  const certificate = join(lab.home, 'tunnel.pem');
  await loadOrCreateLanCertificate(certificate, ['127.0.0.2'], Date.now());
  await writeFile(join(lab.home, 'tunnel.mjs'), tunnel);
  const env = {
    NODE_EXTRA_CA_CERTS: certificate,
    ICE_SERVERS: '[]',
    PYTHON_MIRROR: 'off',
    REGISTRY_NPM: 'off',
    REGISTRY_PYPI: 'off',
  };
  const node = (...args: string[]) => lab.run(process.execPath, args, { env });
  const shareArgs = ['share', '--port=0', `--tunnel="${process.execPath}" tunnel.mjs {port}`];

  const share = node(program, ...shareArgs);
  const link = await share.says(/https:\S+#join=\w+/);
  const { origin } = new URL(link);
  const connecting = `await (await (await import('${root}dist/terminal/index.js')).connect()).close()`;
  const [stranger, friend, command, script, second, newLink, doctor] = await Promise.all([
    node(program, 'jobs', '--url', origin).ended,
    lab.run(process.execPath, [program, 'jobs'], { env: { ...env, LULL_URL: link } }).ended,
    node(program, 'jobs').ended,
    node('--input-type=module', '-e', connecting).ended,
    node(program, ...shareArgs).ended,
    node(program, 'new-link').ended,
    node(program, 'doctor').ended,
  ]);
  expect(stranger).toMatch(/^exit 1.*This site is private/s);
  expect(friend).toMatch(/^exit 0(?!.*lull share)/s);
  for (const local of [command, script])
    expect(local).toMatch(/^exit 0: lull: Using the site of "lull share" at http:..localhost:/);
  expect(second).toMatch(/^exit 1.*already running/);
  expect(newLink).toMatch(/^exit 2.*Stop it first/);
  expect(doctor).toMatch(/^exit 0/);
  const file = join(lab.home, 'lull/shared-site.json');
  expect((await stat(file)).mode & 0o077).toBe(0);

  const output = await share.stop();
  expect(output).toMatch(/^exit 0(?!.*lull: )/s);
  expect(output.match(/joined.*/g)).toEqual(['joined, with a script or a command. 1 here.']);
  await expect(stat(file)).rejects.toThrow('ENOENT');
  await expect(fetch(origin)).rejects.toMatchObject({ cause: { code: 'ECONNREFUSED' } });
});
