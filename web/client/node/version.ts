// The version that the command line, the gateway and the Python client must share, and the refusal
// of a site that has another protocol.
import manifest from '../../../package.json' with { type: 'json' };
import { protocolVersion } from '../../kernel/limits.ts';

/** Builds of one release may differ in their protocols. */
export const describeVersion = (release: string, protocol: string): string =>
  `${release} (protocol ${protocol})`;

export const version = describeVersion(manifest.version, protocolVersion);

/** The site redirects this address to the wheel of its own version. */
export const pipUpgradeCommand = (origin: string): string =>
  `pip install --force-reinstall "lull[deno] @ ${origin}/lull-${manifest.version}-py3-none-any.whl"`;
