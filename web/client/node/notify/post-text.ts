// Posts a text in one form that both Slack's incoming webhooks and ntfy's topics accept.
import { proxyFor, sendThrough } from '../../../../signaling/http/outbound-proxy.ts';
import type { Environment } from '../folders.ts';
import { isLocal } from '../open-site.ts';

const requestMsMax = 15_000;

/** Slack reads the body's `text`. These headers make ntfy show that field, instead of the JSON. */
const headers = {
  'Content-Type': 'application/json',
  'X-Template': 'yes',
  'X-Title': 'Lull',
  'X-Message': '{{.text}}',
};

export interface PostFailure {
  /** It has no part of the address or of the response, which may repeat the address. */
  readonly reason: string;
  readonly isTemporary: boolean;
}

/** Resolves with undefined once the text is accepted. It follows no redirect, and never rejects. */
export async function postText(
  url: URL,
  text: string,
  env: Environment,
): Promise<PostFailure | undefined> {
  const body = JSON.stringify({ text, mrkdwn: false, unfurl_links: false, unfurl_media: false });
  const signal = AbortSignal.timeout(requestMsMax);
  try {
    const proxy = isLocal(url) ? undefined : proxyFor(url, env);
    const response = await sendThrough(proxy, url, { method: 'POST', headers, signal }, body);
    response.destroy();
    const status = response.statusCode!;
    if (status >= 200 && status < 300) return undefined;
    const isRedirect = status >= 300 && status < 400;
    return {
      reason: `it responded with ${status}${isRedirect ? ', and redirects are not followed' : ''}`,
      isTemporary: status === 408 || status === 429 || status >= 500,
    };
  } catch (error) {
    const { code = 'no connection' } = error as NodeJS.ErrnoException;
    const reason = signal.aborted ? 'it did not respond' : `it cannot be reached (${code})`;
    return { reason, isTemporary: true };
  }
}
