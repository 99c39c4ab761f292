// A tab's client for the server's operator API: fetches the signed lists and sends abuse reports.
import * as v from 'valibot';
import type { IdentityId } from '../../lib/ids.ts';
import { failure, success } from '../../lib/outcome.ts';
import type { OperatorClient } from '../../platform/ports.ts';
import { parseSignedText, signedText } from '../../protocol/operator/deny-list.ts';
import { identityIdSchema } from '../../protocol/schemas.ts';
import type { SiteAccess } from './site-access.ts';

const responseMsMax = 15_000;

const serverUnreachable = () => failure('unreachable', 'The server cannot be reached.');

const configSchema = v.object({ operator: identityIdSchema });

/** `sendRequest` is the page's own fetch, or a test's. */
export function createOperatorApi(
  key: IdentityId | null,
  sendRequest: SiteAccess['fetch'] = (path, init) => fetch(path, init),
): OperatorClient {
  return {
    get key() {
      return key;
    },
    refreshKey: async () => {
      const config = await sendRequest('/config.json', {
        signal: AbortSignal.timeout(responseMsMax),
      })
        .then((response): Promise<unknown> => response.json())
        .catch(() => undefined);
      const parsed = v.safeParse(configSchema, config);
      if (parsed.success) key = parsed.output.operator;
    },
    fetchList: async ({ file, name }) => {
      try {
        const response = await sendRequest(`/${file}`, {
          cache: 'no-store',
          signal: AbortSignal.timeout(responseMsMax),
        });
        if (!response.ok) return serverUnreachable();
        const text = (await response.text()).trim();
        if (text === 'null') return success(null);
        const signed = parseSignedText(text);
        return signed === undefined
          ? failure('malformed', `The server sent an invalid ${name}.`)
          : success(signed);
      } catch {
        return serverUnreachable();
      }
    },
    sendReport: async (report) => {
      try {
        const request = {
          method: 'POST',
          body: signedText(report),
          signal: AbortSignal.timeout(responseMsMax),
        };
        const { status } = await sendRequest('/reports', request);
        if (status === 204) return success(undefined);
        if (status === 429 || status >= 500)
          return failure('overloaded', 'The server cannot accept more reports right now.');
        return failure('refused', `The server rejected this report (status ${status}).`);
      } catch {
        return serverUnreachable();
      }
    },
  };
}
