import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { expect, onTestFinished, test } from 'vitest';
import { probeOverUdp, respondingOverUdp } from './udp-probe.ts';

async function server(
  answer: (request: Buffer, count: number) => Buffer | undefined,
): Promise<string> {
  const socket = createSocket('udp4');
  let count = 0;
  socket.on('message', (request, { port, address }) => {
    const response = answer(request, ++count);
    if (response !== undefined) socket.send(response, port, address);
  });
  await once(socket.bind(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void socket.close());
  return `127.0.0.1:${socket.address().port}`;
}

test('a lost request is sent again', async () => {
  const address = await server((request, count) => (count > 1 ? request : undefined));
  expect(await respondingOverUdp([`turn:${address}?transport=udp`])).toHaveLength(1);
});

test('ignores a response to another transaction', async () => {
  expect(await respondingOverUdp([`stun:${await server(() => Buffer.alloc(20))}`])).toEqual([]);
});

test('servers for TCP and TLS are not probed', async () => {
  const address = await server((request) => request);
  expect(await respondingOverUdp([`turn:${address}?transport=tcp`, `turns:${address}`])).toEqual(
    [],
  );
});

test('reads the mapped address after other attributes, and omits an impossible port', async () => {
  // SOFTWARE and XOR-MAPPED-ADDRESS of RFC 5769, 2.2.
  const attributes = Buffer.from('8022000b7465737420766563746f7220002000080001a147e112a643', 'hex');
  const url = `stun:${await server((request) => Buffer.concat([request, attributes]))}`;
  expect(await probeOverUdp([url, 'stun:127.0.0.1:70000'])).toEqual([
    { url, responds: true, mappedAddress: '192.0.2.1' },
  ]);
});
