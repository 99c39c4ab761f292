import { expect, test } from 'vitest';
import { identityId } from '../../lib/ids.ts';
import { signedText } from '../../protocol/operator/deny-list.ts';
import { denyListKind } from '../../protocol/operator/signed-lists.ts';
import { createOperatorApi } from './operator-api-client.ts';

const key = identityId('a'.repeat(64));
const signed = { bytes: Uint8Array.of(1, 2, 3), signature: new Uint8Array(64).fill(7) };

/** A fake server with this response. */
const deskOf = (status: number, body: string | null = null) =>
  createOperatorApi(key, () => Promise.resolve(new Response(body, { status })));
const noServer = createOperatorApi(key, () => Promise.reject(new TypeError('no network')));

test('the client learns of a new operator, and an old copy of the configuration does not undo that', async () => {
  const configs = [{ operator: key }, { operator: null }];
  const client = createOperatorApi(null, () => Promise.resolve(Response.json(configs.shift())));
  await client.refreshKey();
  await client.refreshKey();
  expect(client.key).toBe(key);
});

test('fetching a list returns the list, null or a fault', async () => {
  expect(await deskOf(200, `${signedText(signed)}\n`).fetchList(denyListKind)).toEqual({
    ok: true,
    value: signed,
  });
  expect(await deskOf(200, 'null\n').fetchList(denyListKind)).toEqual({ ok: true, value: null });
  expect(await deskOf(200, '<html>').fetchList(denyListKind)).toMatchObject({
    ok: false,
    fault: { code: 'malformed' },
  });
  expect(await deskOf(502).fetchList(denyListKind)).toMatchObject({
    ok: false,
    fault: { code: 'unreachable' },
  });
  expect(await noServer.fetchList(denyListKind)).toMatchObject({
    ok: false,
    fault: { code: 'unreachable' },
  });
});

test('a report is accepted, retryable or permanently rejected', async () => {
  expect((await deskOf(204).sendReport(signed)).ok).toBe(true);
  for (const status of [429, 503])
    expect(await deskOf(status).sendReport(signed)).toMatchObject({
      fault: { code: 'overloaded' },
    });
  for (const status of [400, 405])
    expect(await deskOf(status).sendReport(signed)).toMatchObject({ fault: { code: 'refused' } });
  expect(await noServer.sendReport(signed)).toMatchObject({ fault: { code: 'unreachable' } });
});
