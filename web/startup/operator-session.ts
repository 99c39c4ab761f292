// Wires the operator's console to the key, the server and the network. The key stays in this page's
// memory.
import { OperatorClient } from '../adapters/server/operator-console-client.ts';
import { identityOfSeed } from '../adapters/profile/web-crypto.ts';
import type { OpenOperator } from '../dashboard/sources/operator-session.ts';
import type { ProfileSource } from '../dashboard/sources/profile-source.ts';
import { bytesOfHex } from '../lib/bytes/bytes.ts';
import { isHex64 } from '../lib/ids.ts';
import { unwrap } from '../lib/outcome.ts';
import { abuseContract } from '../protocol/contracts/abuse.ts';
import type { Bus } from '../platform/service.ts';
import type { connect } from '../client/sdk/remote/connect.ts';
import type { Net } from '../client/api/connection-types.ts';

export const operatorSession =
  (bus: () => Bus, profile: ProfileSource): OpenOperator =>
  async (text, operator) => {
    const secret = text.trim();
    if (secret === operator)
      throw new Error(
        'This is the public key. The console needs operator.key, from the same directory.',
      );
    if (!isHex64(secret)) throw new Error('Invalid key: operator.key contains 64 hex digits.');
    const { signer } = unwrap(await identityOfSeed(bytesOfHex(secret)));
    if (signer.identity !== operator)
      throw new Error('This key does not belong to this site’s operator.');
    const client = new OperatorClient(signer);
    let joining: Promise<Net> | undefined;
    const join = async () => {
      const sdk = (await import(/* @vite-ignore */ `${location.origin}/sdk.js`)) as {
        connect: typeof connect;
      };
      return sdk.connect(
        profile.network === null
          ? location.origin
          : profile.linkOf(profile.network, '/', { inUse: false }),
        {
          identity: secret,
        },
      );
    };
    const fetchLists = () => bus().ask(abuseContract.refreshLists, {});
    await fetchLists();
    return {
      reports: () => client.reports(),
      async change(kind, change) {
        await client.change(kind, change);
        await fetchLists();
      },
      apps: () => (joining = join()),
      close: () =>
        void joining?.then(
          (net) => net.close(),
          () => undefined,
        ),
    };
  };
