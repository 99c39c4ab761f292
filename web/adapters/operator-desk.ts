// A tab's client for the server's operator API: fetches the signed lists and sends abuse reports.
import type { IdentityId } from '../kernel/lib/ids.ts';
import { failure, success } from '../kernel/lib/outcome.ts';
import type { OperatorDesk } from '../kernel/platform.ts';
import { parseSignedText, signedText } from '../kernel/protocol/deny-list.ts';
import type { SiteAccess } from './site-access.ts';

const answerMsMax = 15_000;

const away = () => failure('unreachable', 'The server cannot be reached.');

/** Undefined if the site has no operator. `ask` is the page's own fetch, or a test's. */
export function operatorDesk(
  key: IdentityId | null,
  ask: SiteAccess['fetch'] = (path, init) => fetch(path, init),
): OperatorDesk | undefined {
  if (key === null) return undefined;
  return {
    key,
    fetchList: async ({ file, name }) => {
      try {
        const answer = await ask(`/${file}`, { cache: 'no-store', signal: AbortSignal.timeout(answerMsMax) });
        if (!answer.ok) return away();
        const text = (await answer.text()).trim();
        if (text === 'null') return success(null);
        const signed = parseSignedText(text);
        return signed === undefined ? failure('malformed', `The server sent an invalid ${name}.`) : success(signed);
      } catch {
        return away();
      }
    },
    sendReport: async (report) => {
      try {
        const request = { method: 'POST', body: signedText(report), signal: AbortSignal.timeout(answerMsMax) };
        const { status } = await ask('/reports', request);
        if (status === 204) return success(undefined);
        if (status === 429 || status >= 500) return failure('overloaded', 'The server cannot accept more reports right now.');
        return failure('refused', `The server rejected this report (status ${status}).`);
      } catch {
        return away();
      }
    },
  };
}
