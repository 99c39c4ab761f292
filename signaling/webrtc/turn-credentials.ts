// Credentials for a TURN server, by its REST scheme (coturn's `use-auth-secret`): a user name that
// contains the time at which it expires, and its HMAC with a secret that both servers know.
import { createHmac, randomBytes } from 'node:crypto';

export interface TurnOptions {
  readonly urls: readonly string[];
  readonly secret: string;
}

/**
 * An ICE server in the browser's format, plus how many seconds its credentials are valid for new
 * allocations.
 */
export interface TurnCredentials {
  readonly urls: readonly string[];
  readonly username: string;
  readonly credential: string;
  readonly seconds: number;
}

/** @param wallMs ms since 1970 */
export function turnCredentials(
  { urls, secret }: TurnOptions,
  seconds: number,
  wallMs: number,
): TurnCredentials {
  // Each tab gets its own user name, so that quotas per user work.
  const username = `${Math.floor(wallMs / 1_000) + seconds}:${randomBytes(6).toString('hex')}`;
  return {
    urls,
    username,
    credential: createHmac('sha1', secret).update(username).digest('base64'),
    seconds,
  };
}
