// Posts to a mock on loopback.
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { postText } from './post-text.ts';

async function mock(status: number | 'reset') {
  const requests: (Pick<IncomingMessage, 'method' | 'url' | 'headers'> & { body: unknown })[] = [];
  const server = createServer((request, response) => {
    const { method, url, headers } = request;
    void json(request).then((body) => {
      requests.push({ method, url, headers, body });
      if (status === 'reset') response.destroy();
      else response.writeHead(status, { Location: '/elsewhere' }).end(url);
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const { port } = server.address() as AddressInfo;
  return { requests, url: new URL(`http://ada:word@127.0.0.1:${port}/secret`) };
}

test("a post has Slack's body and ntfy's template", async () => {
  const { requests, url } = await mock(200);
  expect(await postText(url, 'It “works”.', {})).toBeUndefined();
  expect(requests).toMatchObject([
    {
      method: 'POST',
      url: '/secret',
      body: { text: 'It “works”.', mrkdwn: false, unfurl_links: false },
      headers: {
        authorization: `Basic ${btoa('ada:word')}`,
        'content-type': 'application/json',
        'x-template': 'yes',
        'x-message': '{{.text}}',
      },
    },
  ]);
});

test.each([
  [307, 'it responded with 307, and redirects are not followed', false],
  [404, 'it responded with 404', false],
  [429, 'it responded with 429', true],
  [503, 'it responded with 503', true],
  ['reset', 'it cannot be reached (ECONNRESET)', true],
] as const)(
  '%s is a failure that does not name the address',
  async (status, reason, isTemporary) => {
    const { requests, url } = await mock(status);
    expect(await postText(url, 'Text', {})).toEqual({ reason, isTemporary });
    expect(requests).toHaveLength(1);
  },
);
