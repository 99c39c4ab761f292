// The names of the server's settings, which are environment variables.
import { unknownNamesIn } from '../web/kernel/lib/unknown-names.ts';

/** Without these, the site has no encryption, or no access list and deny list. */
const protective = ['TLS_CERT', 'TLS_KEY', 'OPERATOR_DIRECTORY'];

export const settingNames = (
  'PORT HOST TRUST_PROXY LAN_CA ORIGINS REDIS_URL REGION RATES STUN_PORT STUN_PUBLIC_PORT ' +
  'RELAY_GIB_PER_DAY ' +
  'TURN_SERVERS TURN_SECRET ICE_SERVERS GROUP_PEERS_MAX MERGE_AFTER_SECONDS SOCKETS_MAX ' +
  'SOCKETS_PER_ADDRESS_MAX PREVIOUS_SITES PYTHON_PACKAGES PYTHON_MIRROR CACHE_DIRECTORY SITE_DIRECTORY ' +
  'SITE_NAME SITE_PURPOSE SITE_CONTACT'
)
  .split(' ')
  .concat(protective);

/** @throws Error if a misspelt setting would expose the site */
export function checkSettingNames(environment: object, warn: (message: string) => void): void {
  const rules = { known: settingNames, protective, noun: 'setting', isShared: true };
  for (const { message, exposes } of unknownNamesIn(environment, rules)) {
    if (exposes) throw new Error(message);
    warn(message);
  }
}
