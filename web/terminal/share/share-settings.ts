// The server's settings for `lull share`, and what they reveal to outside services.
import { relayGibPerDayMax } from '../../../signaling/options-from-environment.ts';
import { registryAddressOf } from '../../../signaling/registry/registry-settings.ts';
import { officialPackagesUrl } from '../../data/values/python/pyodide-lock-file.ts';
import type { Environment } from '../../client/node/folders.ts';
import type { ShareCommand } from '../commands/share.ts';

/** A public STUN server is needed, because a tunnel carries no UDP to the site's own. */
const publicStun = 'stun.cloudflare.com';

export function shareEnvironment({ lan, port }: ShareCommand, env: Environment): Environment {
  const defaults = {
    // Everybody who uses the relay has been invited.
    RELAY_GIB_PER_DAY: String(relayGibPerDayMax),
    ...(!lan && {
      TRUST_PROXY: '1',
      STUN_PORT: 'off',
      ICE_SERVERS: JSON.stringify([{ urls: `stun:${publicStun}:3478` }]),
      SHARE_ENGINES: '1',
    }),
  };
  return {
    ...env,
    ...Object.fromEntries(Object.entries(defaults).filter(([name]) => !env[name])),
    // A user's shell may have these for other programs. Conda's compilers set HOST.
    PORT: String(port),
    HOST: '',
    TLS_CERT: '',
    TLS_KEY: '',
    REDIS_URL: '',
  };
}

/** Returns one sentence for each outside service other than the tunnel's. */
export function outsideServices(env: Environment): string[] {
  const { ICE_SERVERS, TURN_SERVERS, PYTHON_MIRROR } = env;
  const registries = [
    registryAddressOf(env, 'REGISTRY_NPM'),
    registryAddressOf(env, 'REGISTRY_PYPI'),
  ];
  const registryHosts = new Set(
    registries.flatMap((one) => (one ? new URL(one.url).hostname : [])),
  );
  const hosts = new Set(`${ICE_SERVERS} ${TURN_SERVERS}`.match(/(?<=\b(?:stun|turn)s?:)[\w.-]+/g));
  const mirror =
    PYTHON_MIRROR === 'off' ? undefined : new URL(PYTHON_MIRROR || officialPackagesUrl).hostname;
  return [
    ...[...hosts].map(
      (host) => `${host} helps machines to connect directly, and sees their IP addresses.`,
    ),
    ...(mirror === undefined
      ? []
      : [`${mirror} sees which Python packages this machine downloads for your donors.`]),
    ...[...registryHosts].map((host) => `${host} sees which of its packages members ask for.`),
  ];
}
